package io.flotilla.cli.node;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the values of {@code --add-scram}. An error quotes no text, because any of it may be part of a password. */
final class ScramArgument {
    static final String EXAMPLE = "'SCRAM-SHA-256=[name=alice,password=SECRET]'";

    private static final Pattern ARGUMENT = Pattern.compile("([^=]*)=\\[(.*)]");
    private static final Pattern FIELD =
            Pattern.compile("\\s*(name|password|salt|saltedpassword|iterations)=(?:\"(.*?)\"|([^,]*))(?:,|$)");
    private static final int SALT_BYTES = 24;
    private static final SecureRandom RANDOM = new SecureRandom();

    private ScramArgument() {}

    static List<ScramCredentialSet> parse(List<String> arguments) throws CommandFailure {
        List<ScramCredentialSet> users = new ArrayList<>();
        for (String argument : arguments) {
            try {
                users.add(credential(argument.strip()));
            } catch (IllegalArgumentException e) {
                throw new CommandFailure("--add-scram number " + (users.size() + 1) + ": " + e.getMessage());
            }
        }
        return users;
    }

    private static ScramCredentialSet credential(String argument) {
        require(argument.indexOf(0xFFFD) < 0, "a character cannot be decoded; use UTF-8, and set LC_ALL=C.UTF-8");
        Matcher parts = ARGUMENT.matcher(argument);
        require(parts.matches(), "write it as " + EXAMPLE);
        ScramMechanism mechanism = ScramMechanism.named(parts.group(1));
        Map<String, String> fields = fields(parts.group(2));
        require(fields.containsKey("name"), "name is missing");
        String password = fields.get("password");
        require(
                password != null || (fields.containsKey("salt") && fields.containsKey("saltedpassword")),
                "give either password, or salt and saltedpassword");
        String count = fields.getOrDefault("iterations", Integer.toString(ScramCredential.ITERATIONS_MIN));
        require(
                count.matches("\\d{1,9}"),
                "iterations must be a number from " + ScramCredential.ITERATIONS_MIN + " to "
                        + ScramCredential.ITERATIONS_MAX);
        int iterations = Integer.parseInt(count);
        ScramCredential.checkIterations(iterations);
        byte[] salt = fields.containsKey("salt") ? base64(fields, "salt") : randomSalt();
        byte[] salted = password == null
                ? base64(fields, "saltedpassword")
                : mechanism.saltedPassword(password, salt, iterations);
        return new ScramCredentialSet(
                new ScramUser(fields.getOrDefault("name", ""), mechanism),
                Optional.of(mechanism.credential(salt, salted, iterations)));
    }

    private static Map<String, String> fields(String text) {
        Map<String, String> fields = new HashMap<>();
        Matcher field = FIELD.matcher(text);
        for (int at = 0; at < text.length(); at = field.end()) {
            require(
                    field.region(at, text.length()).lookingAt(),
                    "field " + (fields.size() + 1) + " must start with name=, password=, salt=, saltedpassword= or"
                            + " iterations=; put a value that has a comma in double quotes");
            String value = field.group(2) == null ? field.group(3) : field.group(2);
            require(!value.isEmpty(), field.group(1) + " is empty");
            require(
                    field.group(2) != null || value.equals(value.strip()),
                    field.group(1) + " starts or ends with a space; remove it, or put the value in double quotes");
            require(
                    fields.put(field.group(1), value) == null,
                    field.group(1) + " is given twice; repeat --add-scram for each user");
        }
        return fields;
    }

    private static byte[] base64(Map<String, String> fields, String name) {
        try {
            return Base64.getDecoder().decode(fields.getOrDefault(name, ""));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + " must be in base64", e);
        }
    }

    private static byte[] randomSalt() {
        byte[] salt = new byte[SALT_BYTES];
        RANDOM.nextBytes(salt);
        return salt;
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
