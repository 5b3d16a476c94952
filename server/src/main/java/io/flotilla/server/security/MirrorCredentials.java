package io.flotilla.server.security;

import io.flotilla.client.internal.security.CipherSuites;
import io.flotilla.mirror.source.Credentials;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import io.flotilla.server.input.ResolvedProperties;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the Kafka client files in {@code mirror.credentials.dir}. Errors quote no secret from them. */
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
                var resolved = new ResolvedProperties(file.values(), System.getenv());
                if (bootstrapServers(path, file, resolved).containsAll(servers)) {
                    matches.add(credentials(path, file, resolved));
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

    private static Credentials credentials(Path path, PropertiesFile file, ResolvedProperties resolved)
            throws InputFileException {
        for (String key : resolved.values().keySet()) {
            requireResolved(path, file, resolved, key);
        }
        Optional<String> defect = CipherSuites.defect(resolved.values().getOrDefault(CipherSuites.KEY, ""));
        if (defect.isPresent()
                && resolved.values().getOrDefault("security.protocol", "").matches("(?i).*SSL\\s*")) {
            throw new InputFileException(path, CipherSuites.KEY + ": " + resolved.redact(defect.get()));
        }
        // The origin is part of every error, where the warning can explain a rejected login.
        String warning = resolved.warnings().values().stream()
                .findFirst()
                .map(text -> " [" + text + "]")
                .orElse("");
        return new Credentials(path + warning, resolved.values(), resolved::redact);
    }

    private static void requireResolved(Path path, PropertiesFile file, ResolvedProperties resolved, String key)
            throws InputFileException {
        String problem = resolved.problems().get(key);
        if (problem != null) {
            throw new InputFileException(path, file.lines().getOrDefault(key, 0), problem);
        }
    }

    private static List<Endpoint> bootstrapServers(Path path, PropertiesFile file, ResolvedProperties resolved)
            throws InputFileException {
        if (!file.problems().isEmpty()) {
            throw new InputFileException(path, file.problems().get(0));
        }
        requireResolved(path, file, resolved, "bootstrap.servers");
        try {
            return Sources.parse(resolved.values().getOrDefault("bootstrap.servers", ""));
        } catch (FlotillaException quotesTheValue) {
            throw new InputFileException(
                    path, "bootstrap.servers must list the source as host:port,host:port, without quotes or a comment");
        }
    }
}
