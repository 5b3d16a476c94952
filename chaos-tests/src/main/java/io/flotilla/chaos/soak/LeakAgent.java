package io.flotilla.chaos.soak;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;

/** A Java agent that makes a node leak, to show that the scenario detects it. It may use only the JDK's classes. */
public final class LeakAgent {
    private static final List<Object> LEAKED = Collections.synchronizedList(new ArrayList<>());

    private LeakAgent() {}

    /**
     * Starts the leak.
     *
     * @param arguments the resource, the microseconds per leaked unit, and the directory for files, separated by commas
     */
    @SuppressWarnings("FutureReturnValueIgnored") // the leak ends with the process
    public static void premain(String arguments) {
        String[] parts = arguments.split(",", 3);
        Executors.newSingleThreadScheduledExecutor(LeakAgent::daemon)
                .scheduleAtFixedRate(
                        () -> leak(parts[0], Path.of(parts[2])), 0, Long.parseLong(parts[1]), TimeUnit.MICROSECONDS);
    }

    private static void leak(String resource, Path directory) {
        try {
            switch (resource) {
                case "heap" -> LEAKED.add(new byte[1024]);
                case "descriptors" -> LEAKED.add(Files.newInputStream(Path.of("/dev/null")));
                case "threads" ->
                    daemon(new Semaphore(0)::acquireUninterruptibly).start();
                case "files" -> Files.createTempFile(directory, "leak-", "");
                default -> throw new IllegalArgumentException(resource);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "planted-leak");
        thread.setDaemon(true);
        return thread;
    }

    /** Returns a jar for {@code -javaagent}. */
    static byte[] jar() throws IOException {
        String file = LeakAgent.class.getName().replace('.', '/') + ".class";
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JarOutputStream jar = new JarOutputStream(bytes);
                InputStream code = Objects.requireNonNull(LeakAgent.class.getResourceAsStream("/" + file))) {
            jar.putNextEntry(new JarEntry(JarFile.MANIFEST_NAME));
            jar.write(("Premain-Class: " + LeakAgent.class.getName() + "\n").getBytes(StandardCharsets.UTF_8));
            jar.putNextEntry(new JarEntry(file));
            code.transferTo(jar);
        }
        return bytes.toByteArray();
    }
}
