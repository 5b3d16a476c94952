package io.flotilla.kafkasuites.patch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static net.bytebuddy.matcher.ElementMatchers.isMethod;
import static net.bytebuddy.matcher.ElementMatchers.nameMatches;

import io.flotilla.kafkasuites.seam.Seams;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.bytecode.assign.Assigner;
import net.bytebuddy.pool.TypePool;
import org.jspecify.annotations.Nullable;

/** Writes copies of the classes in seams.txt, whose listed methods ask {@link Seams} first. */
public final class Patcher {
    private Patcher() {}

    /** Byte Buddy copies these two methods into each seam. */
    static final class Redirect {
        private Redirect() {}

        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static Seams.@Nullable Result enter(
                @Advice.Origin("#m") String method,
                @Advice.This(optional = true) Object self,
                @Advice.AllArguments Object[] arguments)
                throws Exception {
            return Seams.call(self, method, arguments);
        }

        @Advice.OnMethodExit
        @SuppressWarnings("UnusedVariable") // the assignment sets the seam's return value
        static void exit(
                @Advice.Enter Seams.@Nullable Result result,
                @Advice.Return(readOnly = false, typing = Assigner.Typing.DYNAMIC) @Nullable Object returned) {
            if (result != null) {
                returned = result.value();
            }
        }
    }

    public static void write(Path output) throws IOException {
        ClassFileLocator classes = ClassFileLocator.ForClassLoader.ofSystemLoader();
        TypePool pool = TypePool.Default.WithLazyResolution.of(classes);
        for (Map.Entry<String, String> seam : seams().entrySet()) {
            new ByteBuddy()
                    .with(TypeValidation.DISABLED)
                    .decorate(pool.describe(seam.getKey()).resolve(), classes)
                    .visit(Advice.to(Redirect.class).on(isMethod().and(nameMatches(seam.getValue()))))
                    .make()
                    .saveIn(output.toFile());
        }
    }

    private static Map<String, String> seams() throws IOException {
        Map<String, String> methods = new TreeMap<>();
        try (InputStream file = Objects.requireNonNull(Patcher.class.getResourceAsStream("/seams.txt"))) {
            new String(file.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" ", 2))
                    .forEach(words -> methods.merge(words[0], words[1], (first, second) -> first + "|" + second));
        }
        return methods;
    }
}
