package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Checks the links, the index and the example commands of the documentation. Commands are parsed, never run. */
class DocumentationTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Set<String> UNTRACKED = Set.of(".git", ".idea", ".vscode", "node_modules", "target");
    private static final Pattern QUOTED = Pattern.compile("\"[^\"\\n]*\"");
    private static final String CODE_BLOCK = "(?ms)^ *```.*?^ *```";
    private static final CommandLine COMMANDS = Main.commandLine();

    @Test
    void relativeLinksResolve() throws IOException {
        assertThat(files(ROOT, ".*\\.md"))
                .isNotEmpty()
                .flatExtracting(DocumentationTest::brokenLinks)
                .isEmpty();
    }

    @Test
    void indexListsEveryPage() throws IOException {
        assertThat(unlistedPages(ROOT.resolve("docs"))).isEmpty();
    }

    @Test
    void pagesNamedInSourcesExist() throws IOException {
        assertThat(files(ROOT, ".*\\.(java|proto|sh|xml|ya?ml|mutant|md)|flotilla|run|Dockerfile"))
                .isNotEmpty()
                .flatExtracting(DocumentationTest::missingPages)
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "README.md",
                "README.zh-CN.md",
                "examples/README.md",
                "docs/start/installation.md",
                "docs/develop/consumer-groups.md",
                "docs/develop/queues.md",
                "docs/develop/transactions.md",
                "docs/start/migrating-from-kafka.md",
                "docs/operate/backup.md",
                "docs/operate/offline-backup.md",
                "docs/operate/mirrors.md",
                "docs/operate/monitoring.md",
                "docs/operate/sizing.md"
            })
    void exampleCommandsHaveValidScriptsAndOptions(String page) throws IOException {
        assertThat(commands(Files.readString(ROOT.resolve(page))))
                .isNotEmpty()
                .flatExtracting(DocumentationTest::usageErrors)
                .isEmpty();
    }

    @Test
    void brokenLinksAreReported(@TempDir Path directory) throws IOException {
        Path page = Files.writeString(directory.resolve("a.md"), """
                # The `log.dirs` key
                [ok](a.md#the-logdirs-key) [ok](https://example.org) `[code](c.md)` [file](b.md) [anchor](#comment)
                ```sh
                # comment
                ```
                """);
        assertThat(brokenLinks(page)).containsExactly(page + ": b.md", page + ": #comment");
    }

    @Test
    void unlistedPagesAreReported(@TempDir Path docs) throws IOException {
        Path folder = Files.createDirectory(docs.resolve("start"));
        Files.writeString(docs.resolve("README.md"), "[listed](start/a.md), not start/b.md");
        Files.writeString(folder.resolve("a.md"), "[b](b.md)");
        Path unlisted = Files.writeString(folder.resolve("b.md"), "");
        assertThat(unlistedPages(docs)).containsExactly(unlisted);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "scripts/missing.sh",
                "scripts/test.sh --fas",
                "echo a | scripts/flotilla topics --list",
                "flotilla config keys \\\n --bogus"
            })
    void wrongCommandsAreReported(String command) {
        assertThat(commands("```sh\n" + command + "\n```"))
                .flatExtracting(DocumentationTest::usageErrors)
                .hasSize(1);
    }

    private static List<String> brokenLinks(Path page) throws IOException {
        return unresolved(page, page, relativeLinks(page));
    }

    /** The pages below {@code docs} that its README.md does not link to. */
    private static List<Path> unlistedPages(Path docs) throws IOException {
        Path index = docs.resolve("README.md");
        List<Path> pages = files(docs, ".*\\.md");
        pages.remove(index);
        pages.removeAll(relativeLinks(index).stream().map(docs::resolve).toList());
        return pages;
    }

    private static List<String> relativeLinks(Path page) throws IOException {
        String prose = Files.readString(page).replaceAll(CODE_BLOCK, "").replaceAll("`[^`]*`", "");
        return matches("]\\((?![a-z]+:)([^)\\s]+)[^)]*\\)", prose);
    }

    private static List<String> missingPages(Path source) throws IOException {
        List<String> paths = matches("(?<![\\w/])(docs/[\\w/.#-]*\\w)", Files.readString(source));
        return unresolved(source, ROOT.resolve("README.md"), paths);
    }

    /** The links of {@code source} whose file or anchor does not exist, relative to the page {@code base}. */
    private static List<String> unresolved(Path source, Path base, List<String> links) throws IOException {
        List<String> broken = new ArrayList<>();
        for (String link : links) {
            String[] parts = link.split("#", 2);
            Path target = parts[0].isEmpty() ? base : base.resolveSibling(parts[0]);
            if (!Files.exists(target) || (parts.length == 2 && !anchors(target).contains(parts[1]))) {
                broken.add(source + ": " + link);
            }
        }
        return broken;
    }

    /** The anchors that GitHub derives from a page's headings. */
    private static Set<String> anchors(Path page) throws IOException {
        Set<String> anchors = new HashSet<>();
        for (String heading : matches("(?m)^#+ (.*)", Files.readString(page).replaceAll(CODE_BLOCK, ""))) {
            String slug = heading.toLowerCase(Locale.ROOT)
                    .replaceAll("(?U)[^\\w -]", "")
                    .replace(' ', '-');
            String anchor = slug;
            for (int repeat = 1; !anchors.add(anchor); repeat++) {
                anchor = slug + "-" + repeat;
            }
        }
        return anchors;
    }

    /** The calls of our scripts in a page's sh blocks. A value in double quotes becomes one word. */
    private static List<String> commands(String markdown) {
        return matches("(?ms)^```sh$(.*?)^```", markdown).stream()
                .map(block -> block.replace("\\\n", " ").replaceAll("#.*", ""))
                .map(block ->
                        QUOTED.matcher(block).replaceAll(value -> value.group().replaceAll("[^\\w\"=.,:/-]", "_")))
                .flatMap(block -> matches("(?<!\\S)((?:scripts/|flotilla )[^|&;<>\\n]*)", block).stream())
                .map(String::strip)
                .toList();
    }

    private static List<String> usageErrors(String command) throws IOException {
        List<String> words = List.of(command.split(" +", -1));
        Path script = ROOT.resolve("scripts").resolve(words.get(0).replace("scripts/", ""));
        if (!Files.isExecutable(script)) {
            return List.of(command + ": no such script");
        }
        if (script.endsWith("flotilla")) {
            try {
                COMMANDS.parseArgs(words.stream().skip(1).toArray(String[]::new));
                return List.of();
            } catch (ParameterException e) {
                return List.of(command + ": " + e.getMessage());
            }
        }
        String source = Files.readString(script);
        if (source.contains("cluster_option")) {
            source += Files.readString(script.resolveSibling("lib/hosts.sh"));
        }
        List<String> caseLabels = matches("(?<=\\s)(--?[a-z-]+)(?:\\)| \\| -)", source.replaceAll("(?m)^#.*", ""));
        return words.stream()
                .filter(word -> word.startsWith("-") && !caseLabels.contains(word))
                .map(option -> command + ": unknown option " + option)
                .toList();
    }

    private static List<String> matches(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    /** Skips build output and cluster data, which may change during the walk. */
    private static List<Path> files(Path directory, String nameRegex) throws IOException {
        List<Path> files = new ArrayList<>();
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path entry : entries.sorted().toList()) {
                String name = entry.getFileName().toString();
                if (UNTRACKED.contains(name) || entry.equals(ROOT.resolve("run"))) {
                    continue;
                }
                if (Files.isDirectory(entry)) {
                    files.addAll(files(entry, nameRegex));
                } else if (name.matches(nameRegex)) {
                    files.add(entry);
                }
            }
        }
        return files;
    }
}
