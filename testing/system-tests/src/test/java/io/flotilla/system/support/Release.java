package io.flotilla.system.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;

/** A released version, which scripts/build-release.sh compiles from git history and caches. */
public record Release(Path directory) {
    public static final String FIRST = "c89dc94";
    public static final String SECOND = "fc2caed";
    public static final String THIRD = "4f9dc50";
    public static final String FOURTH = "4f48bef";

    public static Release of(String commit) throws Exception {
        Shell.Run built = Shell.run(Map.of(), "'" + Shell.SCRIPTS.resolve("build-release.sh") + "' " + commit);
        assertThat(built.code()).as(built.output()).isZero();
        return new Release(
                Path.of(built.output().lines().reduce((first, last) -> last).orElseThrow()));
    }

    public Path lib() {
        return directory.resolve("lib");
    }

    /** A loader that links the test classes to the release's client and shares the libraries. The caller closes it. */
    public URLClassLoader clientLoader() throws IOException {
        URL[] path = {
            lib().resolve("flotilla-client.jar").toUri().toURL(),
            Release.class.getProtectionDomain().getCodeSource().getLocation()
        };
        return new URLClassLoader(path, Release.class.getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (!name.startsWith("io.flotilla.")) {
                    return super.loadClass(name, resolve);
                }
                synchronized (getClassLoadingLock(name)) {
                    Class<?> loaded = findLoadedClass(name);
                    return loaded != null ? loaded : findClass(name);
                }
            }
        };
    }
}
