package io.flotilla.sim.cli.mutant;

import java.util.List;

/**
 * One hunk of a mutant. Immutable.
 *
 * @param file path from the root of the source tree
 * @param search whole lines of the original file
 * @param replacement the mutant's lines
 */
record Edit(String file, List<String> search, List<String> replacement) {
    Edit {
        if (search.isEmpty()) {
            throw new IllegalArgumentException("an edit of " + file + " has no context or removed lines to match");
        }
        if (search.equals(replacement)) {
            throw new IllegalArgumentException("an edit of " + file + " changes nothing");
        }
        search = List.copyOf(search);
        replacement = List.copyOf(replacement);
    }

    /** Returns the edited source; throws unless the search lines occur exactly once. */
    String applyTo(String source) {
        String text = "\n" + source;
        String wanted = "\n" + String.join("\n", search) + "\n";
        int at = text.indexOf(wanted);
        if (at < 0) {
            throw new IllegalArgumentException(file + " no longer contains these lines; update the mutant:" + wanted);
        }
        if (text.indexOf(wanted, at + 1) >= 0) {
            throw new IllegalArgumentException(
                    file + " has these lines more than once; give the mutant more context:" + wanted);
        }
        String lines = replacement.isEmpty() ? "\n" : "\n" + String.join("\n", replacement) + "\n";
        return (text.substring(0, at) + lines + text.substring(at + wanted.length())).substring(1);
    }
}
