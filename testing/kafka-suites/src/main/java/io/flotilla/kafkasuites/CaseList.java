package io.flotilla.kafkasuites;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A file in which each line "VERDICT: REASON" is followed by indented regular expressions for the names of cases. */
record CaseList(List<Entry> entries) {
    private static final Pattern HEADING = Pattern.compile("(passed|differs|missing|left out|not applicable): (.+)");

    record Entry(Pattern names, Verdict verdict, String reason) {}

    static CaseList read(Path file) throws IOException {
        List<Entry> entries = new ArrayList<>();
        Matcher heading = null;
        for (String line : Files.readAllLines(file)) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            if (!line.startsWith(" ")) {
                heading = HEADING.matcher(line);
            }
            if (heading == null || !heading.matches()) {
                throw new IOException(file + " has '" + line + "' where it needs a line like " + HEADING);
            } else if (line.startsWith(" ")) {
                Verdict verdict = Verdict.valueOf(
                        heading.group(1).toUpperCase(Locale.ROOT).replace(' ', '_'));
                entries.add(new Entry(Pattern.compile(line.strip()), verdict, heading.group(2)));
            }
        }
        return new CaseList(entries);
    }

    Optional<Entry> find(String name) {
        return entries.stream()
                .filter(entry -> entry.names().matcher(name).matches())
                .findFirst();
    }

    /** The entries that match none of the cases. */
    List<Entry> unused(List<Case> cases) {
        return entries.stream()
                .filter(entry -> cases.stream()
                        .noneMatch(test -> entry.names().matcher(test.name()).matches()))
                .toList();
    }
}
