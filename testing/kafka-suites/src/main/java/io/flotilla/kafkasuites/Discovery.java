package io.flotilla.kafkasuites;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.flotilla.kafkasuites.patch.Jars;
import io.flotilla.kafkasuites.patch.OlderTests;
import io.flotilla.kafkasuites.patch.Patcher;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Disabled;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** Prepares the build directory, its only argument: writes the rewritten classes, and the cases that need a cluster. */
public final class Discovery {
    private static final Pattern STARTS_A_CLUSTER =
            Pattern.compile("/(QuorumTestHarness|KafkaClusterTestKit|EmbeddedKafkaCluster)\\b");

    private Discovery() {}

    public static void main(String[] arguments) throws IOException {
        Path target = Path.of(arguments[0]);
        Path patched = target.resolve("patched");
        Patcher.write(patched);
        List<String> classes = new ArrayList<>();
        for (Path jar : Jars.in(target.resolve("lib"), "kafka(_.*|-server|-tools)-[0-9.]+-test.jar")) {
            classes.addAll(Jars.classes(jar));
        }
        classes.addAll(OlderTests.write(target.resolve("lib"), target.resolve("older"), patched));
        List<String> cases = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        try (var loader = new URLClassLoader(new URL[] {patched.toUri().toURL()})) {
            for (String name : classes) {
                // An older class with a current one's name has only moved.
                if (name.endsWith("Test") && !name.contains("$") && seen.add(Jars.simpleName(name))) {
                    casesOf(name.replace('/', '.'), loader).forEach(found -> cases.add(found.toString()));
                }
            }
        }
        Files.write(target.resolve("cases.txt"), cases);
    }

    private static List<Case> casesOf(String className, ClassLoader loader) throws IOException {
        try {
            Class<?> type = Class.forName(className, false, loader);
            if (Modifier.isAbstract(type.getModifiers()) || type.isAnnotationPresent(Disabled.class)) {
                return List.of();
            }
            boolean all = startsACluster(type, loader);
            return ReflectionSupport.findMethods(type, Discovery::isTest, HierarchyTraversalMode.TOP_DOWN).stream()
                    .filter(method -> all || getsACluster(method))
                    .map(Method::getName)
                    .distinct()
                    .sorted()
                    .map(method -> new Case(className, method))
                    .toList();
        } catch (ClassNotFoundException | LinkageError e) {
            System.out.println("left out: " + className + " does not link: " + e);
            return List.of();
        }
    }

    private static boolean isTest(Method method) {
        return (AnnotationSupport.isAnnotated(method, Testable.class) || getsACluster(method))
                && !method.isAnnotationPresent(Disabled.class);
    }

    private static boolean getsACluster(Method method) {
        return Arrays.stream(method.getAnnotations())
                .anyMatch(annotation ->
                        annotation.annotationType().getSimpleName().matches("ClusterTe(sts?|mplate)"));
    }

    private static boolean startsACluster(Class<?> type, ClassLoader loader) throws IOException {
        for (Class<?> each = type; each != Object.class; each = each.getSuperclass()) {
            String file = each.getName().replace('.', '/') + ".class";
            try (InputStream bytes = Objects.requireNonNull(loader.getResourceAsStream(file))) {
                if (STARTS_A_CLUSTER
                        .matcher(new String(bytes.readAllBytes(), ISO_8859_1))
                        .find()) {
                    return true;
                }
            }
        }
        return false;
    }
}
