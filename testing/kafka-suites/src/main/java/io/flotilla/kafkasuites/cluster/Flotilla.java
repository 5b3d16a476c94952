package io.flotilla.kafkasuites.cluster;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Flotilla's classes. They have a loader of their own, because Kafka's tests replace classes that they use too. */
public final class Flotilla {
    private static final ClassLoader LOADER = new URLClassLoader(jars(), ClassLoader.getPlatformClassLoader());

    private Flotilla() {}

    private static URL[] jars() {
        List<URL> jars = new ArrayList<>();
        try {
            for (File jar : Objects.requireNonNull(new File(System.getProperty("flotilla.lib")).listFiles())) {
                jars.add(jar.toURI().toURL());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return jars.toArray(URL[]::new);
    }

    static boolean hasKey(String key) throws ReflectiveOperationException {
        Object found =
                load("server.config.ServerKey").getMethod("named", String.class).invoke(null, key);
        return ((Optional<?>) found).isPresent();
    }

    /** Empty if Flotilla does not serve the API. */
    public static Optional<Short> maxVersion(String api) throws ReflectiveOperationException {
        for (Object supported : load("kafka.protocol.SupportedApi").getEnumConstants()) {
            if (((Enum<?>) supported).name().equals(api)) {
                return Optional.of(
                        (Short) supported.getClass().getMethod("maxVersion").invoke(supported));
            }
        }
        return Optional.empty();
    }

    /** Starts a node, which the caller closes. */
    static AutoCloseable start(Map<String, String> keys) throws ReflectiveOperationException {
        Class<?> properties = load("server.config.ServerProperties");
        Class<?> config = load("server.config.NodeConfig");
        ClassLoader previous = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(LOADER);
        try {
            Object parsed = properties
                    .getMethod("of", String.class, Map.class, Map.class)
                    .invoke(null, "test", keys, Map.of());
            Object checked = config.getMethod("of", String.class, properties).invoke(null, "test", parsed);
            return (AutoCloseable)
                    load("server.EmbeddedServer").getMethod("start", config).invoke(null, checked);
        } catch (InvocationTargetException e) {
            throw new IllegalStateException("the node did not start: " + e.getCause(), e.getCause());
        } finally {
            Thread.currentThread().setContextClassLoader(previous);
        }
    }

    /** What has stopped the node, if it has stopped by itself. */
    static Optional<?> fault(AutoCloseable node) throws ReflectiveOperationException {
        return (Optional<?>) node.getClass().getMethod("fault").invoke(node);
    }

    private static Class<?> load(String name) throws ClassNotFoundException {
        return LOADER.loadClass("io.flotilla." + name);
    }
}
