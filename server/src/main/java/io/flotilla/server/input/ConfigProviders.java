package io.flotilla.server.input;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.PatternSyntaxException;

/**
 * The providers that a file declares in {@code config.providers}: Kafka's for files (KIP-421), directories (KIP-632)
 * and the environment (KIP-887), with their allow-lists (KIP-993). No class is loaded. Immutable.
 */
final class ConfigProviders {
    static final String KEY = "config.providers";

    private static final String PACKAGE = "org.apache.kafka.common.config.provider.";
    private static final Splitter COMMAS = Splitter.on(',').trimResults().omitEmptyStrings();

    private final Map<String, String> declarations;
    private final Map<String, String> environment;

    ConfigProviders(Map<String, String> declarations, Map<String, String> environment) {
        this.declarations = declarations;
        this.environment = environment;
    }

    static boolean isDeclaration(String key) {
        return key.matches("config\\.providers(\\..+\\.(class|param\\..+))?");
    }

    List<String> names() {
        return COMMAS.splitToList(text(KEY));
    }

    /** Blocks on file I/O. The message of a failure quotes nothing that a provider has read. */
    String get(String name, String path, String key, Consumer<String> warnings) throws IOException {
        String prefix = KEY + "." + name;
        return switch (text(prefix + ".class")) {
            case PACKAGE + "FileConfigProvider" -> fromFile(allowedPath(prefix, path), key, warnings);
            case PACKAGE + "DirectoryConfigProvider" -> fromDirectory(allowedPath(prefix, path), key);
            case PACKAGE + "EnvVarConfigProvider" -> fromEnvironment(prefix, path, key);
            default ->
                throw new IOException("set " + prefix + ".class to " + PACKAGE
                        + "FileConfigProvider, .DirectoryConfigProvider or .EnvVarConfigProvider;"
                        + " no other is supported");
        };
    }

    private static String fromFile(Path path, String key, Consumer<String> warnings) throws IOException {
        PropertiesFile file = PropertiesFile.read(path);
        if (!file.problems().isEmpty()) {
            throw new InputFileException(path, file.problems().get(0));
        }
        file.warnings().stream()
                .filter(warning -> warning.startsWith("line " + file.lines().get(key) + ":"))
                .forEach(warning -> warnings.accept(path + ": " + warning));
        return Optional.ofNullable(file.values().get(key))
                .orElseThrow(() -> new IOException(path + " has no key " + key));
    }

    private static String fromDirectory(Path directory, String key) throws IOException {
        require(!key.contains("/"), key + " must be a file name; move its directories before the colon");
        return TextFile.read(directory.resolve(key), PropertiesFile.MEBIBYTES_MAX)
                .verbatimText();
    }

    private String fromEnvironment(String prefix, String path, String key) throws IOException {
        require(path.isEmpty(), "this provider takes no path; write ${PROVIDER:VARIABLE}");
        String allowlist = onlyParameter(prefix, "allowlist.pattern");
        try {
            require(
                    !declarations.containsKey(allowlist) || key.matches(text(allowlist)),
                    key + " does not match " + allowlist);
        } catch (PatternSyntaxException e) {
            throw new IOException(allowlist + " is not a regular expression: " + e.getDescription(), e);
        }
        return Optional.ofNullable(environment.get(key))
                .orElseThrow(() -> new IOException("the environment variable " + key + " is not set"));
    }

    private Path allowedPath(String prefix, String path) throws IOException {
        require(!path.isEmpty(), "this provider needs a path; write ${PROVIDER:PATH:KEY}");
        String allowlist = onlyParameter(prefix, "allowed.paths");
        if (text(allowlist).isEmpty()) {
            return Path.of(path);
        }
        Path real = Path.of(path).toRealPath();
        boolean allowed = false;
        for (String element : COMMAS.split(text(allowlist))) {
            Path root = Path.of(element);
            require(
                    root.isAbsolute() && Files.exists(root),
                    allowlist + " must list absolute paths that exist, unlike " + root);
            allowed |= real.startsWith(root.toRealPath());
        }
        require(allowed, real + " is outside " + allowlist);
        return real;
    }

    /** Returns the parameter's key. Rejects any other parameter, because a misspelled allow-list allows everything. */
    private String onlyParameter(String prefix, String name) throws IOException {
        String known = prefix + ".param." + name;
        for (String key : declarations.keySet()) {
            require(
                    !key.startsWith(prefix + ".param.") || key.equals(known),
                    "unknown key " + key + "; this provider has only " + known);
        }
        return known;
    }

    private String text(String key) {
        return declarations.getOrDefault(key, "").trim();
    }

    private static void require(boolean holds, String problem) throws IOException {
        if (!holds) {
            throw new IOException(problem);
        }
    }
}
