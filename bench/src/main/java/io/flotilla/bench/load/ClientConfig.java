package io.flotilla.bench.load;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;

/** The connection settings of every client in a load generator's process. */
public final class ClientConfig {
    /** The system property that names a file with TLS settings; unset on a plaintext cluster. */
    public static final String FILE_PROPERTY = "flotilla.bench.client.config";

    private ClientConfig() {}

    public static Optional<String> file() {
        return Optional.ofNullable(System.getProperty(FILE_PROPERTY));
    }

    public static Map<String, String> of(String bootstrap, Map<String, String> settings) {
        Map<String, String> config = new HashMap<>(settings);
        config.put("bootstrap.servers", bootstrap);
        file().ifPresent(file -> read(Path.of(file)).forEach((key, value) -> config.put((String) key, (String) value)));
        return config;
    }

    private static Properties read(Path file) {
        try (Reader reader = Files.newBufferedReader(file)) {
            Properties properties = new Properties();
            properties.load(reader);
            return properties;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
