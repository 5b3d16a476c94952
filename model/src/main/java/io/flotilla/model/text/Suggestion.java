package io.flotilla.model.text;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;

/** Suggests the intended name for a mistyped one. */
public final class Suggestion {
    private Suggestion() {}

    /** The known name with the smallest edit distance (Levenshtein), unless more than a third of it would change. */
    public static Optional<String> nearest(String typed, Collection<String> known) {
        Optional<String> best = Optional.empty();
        int bestDistance = Integer.MAX_VALUE;
        for (String candidate : known) {
            int distance = distance(typed, candidate);
            if (distance < bestDistance && distance <= Math.max(1, candidate.length() / 3)) {
                best = Optional.of(candidate);
                bestDistance = distance;
            }
        }
        return best;
    }

    /**
     * A known name that was almost surely meant. It differs only in case and underscores or, from four characters on,
     * by one wrong, missing, extra or swapped letter.
     */
    public static Optional<String> misspelled(String typed, Collection<String> known) {
        return known.stream()
                .filter(name -> isMisspelling(folded(typed), folded(name)))
                .findFirst();
    }

    private static String folded(String name) {
        return name.toLowerCase(Locale.ROOT).replace("_", "");
    }

    private static boolean isMisspelling(String typed, String name) {
        int shorter = Math.min(typed.length(), name.length());
        int start = 0;
        while (start < shorter && typed.charAt(start) == name.charAt(start)) {
            start++;
        }
        int end = 0;
        while (start + end < shorter
                && typed.charAt(typed.length() - 1 - end) == name.charAt(name.length() - 1 - end)) {
            end++;
        }
        String wrong = typed.substring(start, typed.length() - end);
        String right = name.substring(start, name.length() - end);
        boolean isSlip = (wrong.length() <= 1 && right.length() <= 1)
                || (wrong.length() == 2 && right.contentEquals(new StringBuilder(wrong).reverse()));
        return typed.equals(name)
                || (isSlip && name.length() >= 4 && (wrong + right).chars().allMatch(Character::isLetter));
    }

    private static int distance(String left, String right) {
        int[] previous = new int[right.length() + 1];
        for (int j = 0; j <= right.length(); j++) {
            previous[j] = j;
        }
        for (int i = 1; i <= left.length(); i++) {
            int[] current = new int[right.length() + 1];
            current[0] = i;
            for (int j = 1; j <= right.length(); j++) {
                int replaced = previous[j - 1] + (left.charAt(i - 1) == right.charAt(j - 1) ? 0 : 1);
                current[j] = Math.min(replaced, Math.min(previous[j], current[j - 1]) + 1);
            }
            previous = current;
        }
        return previous[right.length()];
    }
}
