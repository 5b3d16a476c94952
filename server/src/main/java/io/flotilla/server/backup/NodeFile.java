package io.flotilla.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;

/** A node's server.properties, with the overrides of the command line and the environment. */
public record NodeFile(Path path, Map<String, String> overrides, Map<String, String> environment) {
    NodeConfig load() throws IOException {
        try {
            return NodeConfig.load(path, overrides, environment);
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Appends in place, so that the file keeps its owner and mode. Changes nothing if it throws. */
    NodeConfig add(SortedMap<String, String> settings, String comment) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.APPEND)) {
            long size = file.size();
            try {
                Channels.newOutputStream(file).write(("\n\n# " + comment + "\n" + lines(settings)).getBytes(UTF_8));
                file.force(true);
                NodeConfig config = load();
                if (!config.settings().stream()
                        .filter(NodeConfig.Setting::given)
                        .map(NodeConfig.Setting::key)
                        .toList()
                        .containsAll(settings.keySet())) {
                    throw new IOException("the file is not in UTF-8");
                }
                return config;
            } catch (IOException e) {
                file.truncate(size);
                throw e;
            }
        }
    }

    static String lines(SortedMap<String, String> settings) {
        var text = new StringBuilder();
        settings.forEach((key, value) -> {
            text.append(key).append('=');
            value.chars().forEach(c -> text.append(escaped((char) c)));
            text.append('\n');
        });
        return text.toString();
    }

    private static String escaped(char c) {
        if (c == '\\') {
            return "\\\\";
        }
        return c < ' ' || c > '~' ? String.format(Locale.ROOT, "\\u%04x", (int) c) : String.valueOf(c);
    }
}
