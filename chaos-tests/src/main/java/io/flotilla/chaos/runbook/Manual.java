package io.flotilla.chaos.runbook;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads commands from the pages of docs/operate, and remembers which of them have run. Not thread-safe. */
public final class Manual {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\\n(.*?)^ *```$");
    private static final Pattern HEADING_OR_BLOCK = Pattern.compile(BLOCK.pattern() + "|^#+ ([^\\n]+)");
    private static final Pattern IN_TEXT = Pattern.compile("(?m)`(flotilla [^`]+)`|^ {4}(\\w+ .+)");

    private final Map<String, Section> sections = new LinkedHashMap<>();
    private final Set<String> executed = new HashSet<>();

    /** The text from one heading to the next. Its name is a link target, such as {@code scaling.md#add-brokers}. */
    public record Section(String name, String text) {
        /** Returns the contents of the code blocks in this language. */
        List<String> blocks(String language) {
            return BLOCK.matcher(text)
                    .results()
                    .filter(block -> block.group(1).equals(language))
                    .map(block -> block.group(2))
                    .toList();
        }

        /** Returns the commands of the shell blocks, without comments and variable assignments. */
        List<String> commands() {
            return String.join("", blocks("sh"))
                    .replaceAll(" *\\\\\\n *", " ")
                    .replaceAll("; do\\n *(.*)\\n *done", "; do $1; done")
                    .lines()
                    .map(line -> line.replaceFirst("(^| )# .*", "").strip())
                    .filter(line -> !line.isEmpty() && !line.matches("\\w+=\"[^\"]*\""))
                    .toList();
        }

        /** Returns the first command that contains the words, from a shell block or else from the text. */
        public String command(String words) {
            Stream<String> inText = IN_TEXT.matcher(text)
                    .results()
                    .map(match -> match.group(match.group(1) == null ? 2 : 1).replaceAll("\\s+", " "));
            return Stream.concat(commands().stream(), inText)
                    .filter(command -> command.contains(words))
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException(name + " has no command with '" + words + "'"));
        }
    }

    public Manual(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path page : files.filter(file -> file.toString().endsWith(".md"))
                    .sorted()
                    .toList()) {
                addSections(page.getFileName().toString(), Files.readString(page));
            }
        }
    }

    private void addSections(String page, String text) {
        var headings = HEADING_OR_BLOCK
                .matcher(text)
                .results()
                .filter(match -> match.group(3) != null)
                .toList();
        for (int i = 0; i < headings.size(); i++) {
            String title = headings.get(i).group(3).toLowerCase(Locale.ROOT);
            String name = i == 0
                    ? page
                    : page + "#" + title.replaceAll("[^\\w -]", "").replace(' ', '-');
            int end = i + 1 < headings.size() ? headings.get(i + 1).start() : text.length();
            sections.put(name, new Section(name, text.substring(headings.get(i).end(), end)));
        }
    }

    public Section section(String name) {
        Section section = sections.get(name);
        if (section == null) {
            throw new IllegalStateException("docs/operate has no section " + name);
        }
        return section;
    }

    void markExecuted(Section section, String command) {
        executed.add(section.name() + ": " + command);
    }

    /** Lists the commands of all shell blocks that have not run. */
    List<String> notExecuted() {
        return sections.values().stream()
                .flatMap(section -> section.commands().stream().map(command -> section.name() + ": " + command))
                .filter(command -> !executed.contains(command))
                .toList();
    }
}
