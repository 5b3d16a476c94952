package io.flotilla.system.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A released version, which scripts/dev/build-release.sh compiles from git history and caches. */
public record Release(Path directory) {
    public static final String FIRST = "c89dc94";
    public static final String SECOND = "fc2caed";
    public static final String THIRD = "4f9dc50";
    public static final String FOURTH = "4f48bef";
    public static final String FIFTH = "6c0e920";
    public static final String SIXTH = "f97fbff";
    public static final List<String> ALL = List.of(FIRST, SECOND, THIRD, FOURTH, FIFTH, SIXTH);

    /**
     * Never released: unloading a copy of Netty's native library unbinds the native methods of this JVM's own Netty.
     */
    private static final Map<Release, ClassLoader> LOADERS = new HashMap<>();

    public static Release of(String commit) throws Exception {
        Shell.Run built = Shell.run(Map.of(), "'" + Shell.SCRIPTS.resolve("dev/build-release.sh") + "' " + commit);
        assertThat(built.code()).as(built.output()).isZero();
        return new Release(
                Path.of(built.output().lines().reduce((first, last) -> last).orElseThrow()));
    }

    public Path lib() {
        return directory.resolve("lib");
    }

    /** A loader that links the test classes to the release's client and libraries. */
    public ClassLoader clientLoader() throws IOException {
        synchronized (LOADERS) {
            if (!LOADERS.containsKey(this)) {
                LOADERS.put(this, newLoader());
            }
            return LOADERS.get(this);
        }
    }

    private ClassLoader newLoader() throws IOException {
        List<URL> path = new ArrayList<>();
        path.add(Release.class.getProtectionDomain().getCodeSource().getLocation());
        try (var jars = Files.newDirectoryStream(lib())) {
            for (Path jar : jars) {
                path.add(jar.toUri().toURL());
            }
        }
        return new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }
}
