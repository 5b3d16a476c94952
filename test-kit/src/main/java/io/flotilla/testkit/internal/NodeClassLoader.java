package io.flotilla.testkit.internal;

import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Loads in-process nodes, which share only the JDK, logging and {@link TestNode} with the application. Never closed.
 */
final class NodeClassLoader extends URLClassLoader {
    static {
        registerAsParallelCapable();
    }

    private final ClassLoader application;

    NodeClassLoader(List<Path> jars, ClassLoader application) throws MalformedURLException {
        super("flotilla-node", new URL[0], getPlatformClassLoader());
        this.application = application;
        for (Path jar : jars) {
            addURL(jar.toUri().toURL());
        }
        // The backend must look for its configuration while the context class loader is still the application's.
        LoggerFactory.getILoggerFactory();
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (name.startsWith("org.slf4j.")
                || name.startsWith("ch.qos.logback.")
                || name.equals(TestNode.class.getName())) {
            return application.loadClass(name);
        }
        // The jars come first, because the platform's loader also finds the application's module path.
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            try {
                return loaded != null ? loaded : findClass(name);
            } catch (ClassNotFoundException e) {
                return getParent().loadClass(name);
            }
        }
    }
}
