package io.flotilla.kafkasuites.seam;

import io.flotilla.kafkasuites.cluster.Findings;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Lets a case go on after a failed assertEquals or assertTrue, so that one difference does not hide the next. */
final class SoftAssertions {
    private static final int DIFFERENCES_MAX = 10;
    private static final Pattern ERROR_MESSAGE = Pattern.compile("(?s)(rrorMessage)=(null|'.*?'(?=[,)]))");
    private static final Pattern SENTENCE = Pattern.compile("(?s)\\S+ \\S+ .*");
    private static final Pattern ABOUT_A_MESSAGE = Pattern.compile("(?is)(un)?expected (error |exception )?message.*");

    /** Scala inlines its retry loops, which leaves only the closure on the stack. */
    private static final Pattern CATCHES_FAILURES = Pattern.compile(
            "\\$anonfun\\$testPatternSubscription.*|retry.*|waitUntilTrue|waitForCondition|tryUntil.*|assertThrows");

    private SoftAssertions() {}

    /** Records the failure. Returns false if the assertion must throw, as in a retry loop. */
    static boolean tolerate(@Nullable Object expected, @Nullable Object actual, @Nullable Object message) {
        List<StackTraceElement> stack = List.of(new Throwable().getStackTrace());
        String lines = stack.stream()
                .filter(frame -> frame.getClassName().matches(".*Test(\\$.*)?"))
                .limit(3)
                .map(frame -> String.valueOf(frame.getLineNumber()))
                .collect(Collectors.joining("<"));
        String text = String.valueOf(message instanceof Supplier<?> supplier ? supplier.get() : message);
        if (differsInWording(expected, actual, text)) {
            Findings.WORDING.add("line %s: %.150s => %.150s (%.150s)".formatted(lines, expected, actual, text));
            return true;
        }
        if (Findings.DIFFERENCE.texts().size() >= DIFFERENCES_MAX
                || stack.stream()
                        .anyMatch(frame ->
                                CATCHES_FAILURES.matcher(frame.getMethodName()).matches())) {
            return false;
        }
        Findings.DIFFERENCE.add("line %s: %.500s (%.200s)"
                .formatted(lines, difference(withoutMessages(expected), withoutMessages(actual)), text));
        return true;
    }

    private static boolean differsInWording(@Nullable Object expected, @Nullable Object actual, String message) {
        if (expected instanceof String sentence && actual instanceof String) {
            return SENTENCE.matcher(sentence).matches();
        } else if (expected instanceof Boolean) {
            return ABOUT_A_MESSAGE.matcher(message).matches();
        }
        return withoutMessages(expected).equals(withoutMessages(actual))
                && !String.valueOf(expected).equals(String.valueOf(actual));
    }

    private static String withoutMessages(@Nullable Object value) {
        return ERROR_MESSAGE.matcher(String.valueOf(value)).replaceAll("$1");
    }

    /** Only the fields that differ, or everything from the first. */
    private static String difference(String expected, String actual) {
        String[] left = expected.split(", ", -1);
        String[] right = actual.split(", ", -1);
        if (left.length != right.length) {
            int same = Arrays.mismatch(left, right);
            return "%.240s => %.240s".formatted(rest(left, same), rest(right, same));
        }
        Set<String> fields = new LinkedHashSet<>();
        for (int index = 0; index < left.length; index++) {
            if (!left[index].equals(right[index])) {
                fields.add(left[index] + " => " + right[index]);
            }
        }
        return String.join("; ", fields);
    }

    private static String rest(String[] fields, int from) {
        return String.join(", ", Arrays.copyOfRange(fields, from, fields.length));
    }
}
