package io.flotilla.server.config;

import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.TextFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Refuses the users in the JVM's JAAS file, as those in sasl.jaas.config: the node would reject all their logins. */
final class JaasUsers {
    /** Each overrides those after it. */
    private static final List<String> VARIABLES =
            List.of("_JAVA_OPTIONS", "FLOTILLA_OPTS", "KAFKA_OPTS", "JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS");

    private static final Pattern LAST_FILE =
            Pattern.compile("(?s).*-Djava\\.security\\.auth\\.login\\.config==?(?:file:)?(\\S+)");

    /** A comment, or a quoted string. */
    private static final Pattern OPAQUE = Pattern.compile("(?s)//[^\n]*|/\\*.*?\\*/|\"(?:[^\"\\\\]++|\\\\.)*+\"");

    /** Other sections are for clients and for ZooKeeper. */
    private static final Pattern USER = Pattern.compile("KafkaServer\\s*\\{[^}]*\\suser_[^\\s=]*\\s*=");

    private JaasUsers() {}

    static void refuse(String source, NodeConfig config, Map<String, String> environment) throws ConfigException {
        if (!config.security().usesSasl()) {
            return;
        }
        for (String variable : VARIABLES) {
            Matcher file = LAST_FILE.matcher(environment.getOrDefault(variable, ""));
            if (file.lookingAt()) {
                List<String> problems = problems(variable + ": ", Path.of(file.group(1)));
                if (!problems.isEmpty()) {
                    throw new ConfigException(source, problems, List.of());
                }
                return;
            }
        }
    }

    private static List<String> problems(String origin, Path file) {
        try {
            return Files.notExists(file) || !listsUsers(TextFile.read(file, 1).text())
                    ? List.of()
                    : List.of(origin + file + " lists users, which Flotilla does not read; remove them, and create"
                            + " them with 'flotilla users --create'");
        } catch (InputFileException e) {
            return List.of(origin + ErrorMessages.describe(e));
        }
    }

    private static boolean listsUsers(String text) {
        // An option's name may be quoted too.
        return USER.matcher(
                        OPAQUE.matcher(text).replaceAll(part -> part.group().startsWith("\"user_") ? " user_" : " "))
                .find();
    }
}
