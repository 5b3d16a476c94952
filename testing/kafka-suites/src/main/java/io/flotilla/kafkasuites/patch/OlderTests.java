package io.flotilla.kafkasuites.patch;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.ZipFile;
import net.bytebuddy.jar.asm.AnnotationVisitor;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.Remapper;
import org.jspecify.annotations.Nullable;

/** Copies the test classes that only older versions of Kafka have, and links them with the current version. */
public final class OlderTests {
    private static final Set<String> HELPERS = Arrays.stream(OlderHelpers.class.getDeclaredMethods())
            .map(OlderTests::signature)
            .collect(Collectors.toSet());

    /** Classes that are private now, or whose simple name is ambiguous. */
    private static final Map<String, String> REPLACED = Map.of(
            "org/apache/kafka/common/test/TestUtils", "org/apache/kafka/test/TestUtils",
            "kafka/log/LogManager", "org/apache/kafka/storage/internals/log/LogManager");

    private final Set<String> present = new HashSet<>();
    private final Map<String, List<String>> bySimpleName = new HashMap<>();

    private OlderTests() {}

    /** Returns the internal names of the copies. Of a class that several older jars have, the newest is taken. */
    public static List<String> write(Path currentJars, Path olderJars, Path output) throws IOException {
        var tests = new OlderTests();
        for (Path jar : Jars.in(currentJars, "kafka.*")) {
            for (String name : Jars.classes(jar)) {
                tests.present.add(name);
                tests.bySimpleName
                        .computeIfAbsent(Jars.simpleName(name), key -> new ArrayList<>())
                        .add(name);
            }
        }
        List<Path> jars = new ArrayList<>(Jars.in(olderJars, ".*"));
        Collections.reverse(jars);
        List<String> copied = new ArrayList<>();
        for (Path jar : jars) {
            copied.addAll(tests.copy(jar, output));
        }
        return copied;
    }

    private List<String> copy(Path jar, Path output) throws IOException {
        List<String> names = Jars.classes(jar).stream()
                .filter(name -> !present.contains(name.replaceFirst("\\$.*", "")))
                .toList();
        present.addAll(names);
        try (var zip = new ZipFile(jar.toFile())) {
            for (String name : names) {
                var writer = new ClassWriter(0);
                new ClassReader(zip.getInputStream(zip.getEntry(name + ".class"))
                                .readAllBytes())
                        .accept(new ClassRemapper(new Adapter(writer), new MovedClasses()), 0);
                Path file = output.resolve(name + ".class");
                Files.createDirectories(file.getParent());
                Files.write(file, writer.toByteArray());
            }
        }
        return names;
    }

    private static String signature(Method method) {
        return method.getName() + Type.getMethodDescriptor(method);
    }

    /** A class of Kafka that is gone has moved, if exactly one other has its simple name. */
    private final class MovedClasses extends Remapper {
        MovedClasses() {
            super(Opcodes.ASM9);
        }

        @Override
        public String map(String name) {
            List<String> candidates = bySimpleName.getOrDefault(Jars.simpleName(name), List.of());
            boolean moved = name.contains("kafka/") && !present.contains(name) && candidates.size() == 1;
            return moved ? candidates.get(0) : REPLACED.getOrDefault(name, name);
        }
    }

    private static final class Adapter extends ClassVisitor {
        Adapter(ClassVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
            return new MethodAdapter(super.visitMethod(access, name, type, signature, thrown));
        }
    }

    private static final class MethodAdapter extends MethodVisitor {
        MethodAdapter(MethodVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String type, boolean isInterface) {
            String asStatic = opcode == Opcodes.INVOKESTATIC ? type : "(Ljava/lang/Object;" + type.substring(1);
            if (opcode != Opcodes.INVOKESPECIAL && HELPERS.contains(name + asStatic)) {
                super.visitMethodInsn(
                        Opcodes.INVOKESTATIC, Type.getInternalName(OlderHelpers.class), name, asStatic, false);
            } else {
                super.visitMethodInsn(opcode, owner, name, type, isInterface);
            }
        }

        /** Version 4.0 sets more locks than the current upper bound allows, so that value becomes the bound. */
        @Override
        public void visitLdcInsn(Object value) {
            boolean locks = value.equals("group.share.partition.max.record.locks");
            super.visitLdcInsn(locks ? "group.share.max.partition.max.record.locks" : value);
        }

        @Override
        public AnnotationVisitor visitAnnotation(String type, boolean visible) {
            AnnotationVisitor next = super.visitAnnotation(type, visible);
            return type.endsWith("/MethodSource;") ? new MovedSources(next) : next;
        }
    }

    /** Version 4.0 inherits parameters for the quorum and the group protocol from methods that are gone. */
    private static final class MovedSources extends AnnotationVisitor {
        MovedSources(AnnotationVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public AnnotationVisitor visitArray(String name) {
            return new MovedSources(super.visitArray(name));
        }

        @Override
        public void visit(@Nullable String name, Object value) {
            if (value instanceof String source && source.startsWith("getTestQuorum")) {
                String protocols =
                        source.contains("ConsumerGroup") ? "consumer" : source.contains("Classic") ? "classic" : "both";
                super.visit(name, OlderHelpers.class.getName() + "#" + protocols);
            } else {
                super.visit(name, value);
            }
        }
    }
}
