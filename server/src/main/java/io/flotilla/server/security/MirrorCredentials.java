package io.flotilla.server.security;

import io.flotilla.mirror.source.Credentials;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reads the Kafka client files in {@code mirror.credentials.dir}. Errors quote nothing from them. */
public final class MirrorCredentials {
    private MirrorCredentials() {}

    /**
     * Returns the file whose bootstrap.servers has all of {@code servers}, or else no properties. Any unreadable file
     * is an error, because it may be the one that requires TLS.
     *
     * @param directory empty if there is none
     */
    public static Credentials find(String directory, List<Endpoint> servers) {
        if (directory.isEmpty()) {
            return new Credentials("plaintext, because mirror.credentials.dir is not set", Map.of());
        }
        List<Credentials> matches = new ArrayList<>();
        try (DirectoryStream<Path> paths = Files.newDirectoryStream(Path.of(directory), "[!.]*.properties")) {
            for (Path path : paths) {
                PropertiesFile file = PropertiesFile.read(path);
                if (bootstrapServers(path, file).containsAll(servers)) {
                    matches.add(new Credentials(path.toString(), file.values()));
                }
            }
        } catch (IOException | InvalidPathException | DirectoryIteratorException e) {
            throw SourceErrors.exception("mirror.credentials.dir: " + ErrorMessages.describe(e));
        }
        if (matches.size() > 1) {
            throw SourceErrors.exception("the files " + matches + " all list " + servers + "; keep one of them");
        }
        return matches.isEmpty()
                ? new Credentials(
                        "plaintext, because no .properties file in " + directory + " has all of " + servers
                                + " in bootstrap.servers",
                        Map.of())
                : matches.get(0);
    }

    private static List<Endpoint> bootstrapServers(Path path, PropertiesFile file) throws InputFileException {
        if (!file.problems().isEmpty()) {
            throw new InputFileException(path, file.problems().get(0));
        }
        try {
            return Sources.parse(file.values().getOrDefault("bootstrap.servers", ""));
        } catch (FlotillaException quotesTheValue) {
            throw new InputFileException(
                    path, "bootstrap.servers must list the source as host:port,host:port, without quotes or a comment");
        }
    }
}
