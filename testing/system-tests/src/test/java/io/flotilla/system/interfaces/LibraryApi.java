package io.flotilla.system.interfaces;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists the public names of the Python and Node libraries. Reads their source, so that it needs no interpreter. */
final class LibraryApi {
    private static final String PYTHON_MEMBER = "(?m)^    (?:(?:async )?def (%1$s)\\(((?s:.*?))\\) ->|(%1$s): )"
            .formatted("[a-z]\\w*|__(?:a?iter|a?enter|await)__");
    private static final String NODE_MEMBER =
            "(?m)(@internal.*\\n)?^  (?:readonly |async |get |override |\\*)*" + "(\\w+|\\[[\\w.]+])(?=[(<:?]| =)(.*)";

    private LibraryApi() {}

    static List<String> python(Path folder) throws IOException {
        String aio = Files.readString(folder.resolve("aio.py"));
        String code = sources(folder, "_*.py");
        List<String> lines = new ArrayList<>();
        exportedByPython(code).forEach(name -> describePython("flotilla." + name, name, code, lines));
        exportedByPython(aio).forEach(name -> describePython("flotilla.aio." + name, name, aio + code, lines));
        return lines;
    }

    private static Stream<String> exportedByPython(String code) {
        return find(
                        "\"(\\w+)\"",
                        first("(?s)__all__ = \\[.*?]", code).orElseThrow().group())
                .map(name -> name.group(1));
    }

    private static void describePython(String path, String name, String code, List<String> lines) {
        lines.add(path);
        MatchResult found = first(
                        "(?ms)^(?:def %1$s\\((.*?)\\) ->|class %1$s\\b([^\\n]*)(.*?)(?=^\\S|\\z))".formatted(name),
                        code)
                .orElse(null);
        if (found != null && found.group(1) != null) {
            describeParameters(path, found.group(1), code, lines);
        } else if (found != null) {
            find(PYTHON_MEMBER, found.group(3)).forEach(member -> {
                String memberPath = path + "." + (member.group(1) == null ? member.group(3) : member.group(1));
                lines.add(memberPath);
                describeParameters(memberPath, member.group(1) == null ? "" : member.group(2), code, lines);
            });
            find("(?m)^ {8}self\\.([a-z]\\w*)(?::[^=\\n]+)? = ", found.group(3))
                    .forEach(field -> lines.add(path + "." + field.group(1)));
            find("[(,] ?(\\w+)", found.group(2).replaceAll("\\[.*]", ""))
                    .forEach(base -> describePython(path, base.group(1), code, lines));
        }
    }

    /** A caller can rely on a parameter's name, its position and its having a default. */
    private static void describeParameters(String path, String parameters, String code, List<String> lines) {
        first("Unpack\\[(\\w+)]", parameters).ifPresent(fields -> {
            List<String> keywords = new ArrayList<>();
            describePython("", fields.group(1), code, keywords);
            keywords.stream()
                    .skip(1)
                    .filter(keyword -> !keyword.isEmpty())
                    .forEach(keyword -> lines.add(path + " takes " + keyword.substring(1)));
        });
        String flat = parameters;
        while (flat.contains("[")) {
            flat = flat.replaceAll("\\[[^\\[\\]]*]", "");
        }
        int position = 0;
        boolean positional = true;
        for (MatchResult parameter :
                find("(\\**)(\\w*)([^,]*),?\\s*", flat.strip()).toList()) {
            String name = parameter.group(2);
            positional &= parameter.group(1).isEmpty();
            if (parameter.group(1).isEmpty() && !name.isEmpty() && !name.equals("self")) {
                lines.add(path + " takes " + name);
                if (positional) {
                    lines.add(path + " takes " + name + " at " + position++);
                }
                if (parameter.group(3).contains("=")) {
                    lines.add(path + " has a default for " + name);
                }
            }
        }
    }

    static List<String> node(Path folder) throws IOException {
        String code = sources(folder, "*.ts");
        List<String> lines = new ArrayList<>();
        find("export (type )?\\{([^}]*)}", Files.readString(folder.resolve("index.ts")))
                .forEach(export -> find("\\w+", export.group(2)).forEach(name -> {
                    lines.add(name.group());
                    if (export.group(1) == null) {
                        lines.add(name.group() + " is a value");
                    }
                    describeNode(name.group() + ".", name.group(), code, lines);
                }));
        return lines;
    }

    private static void describeNode(String prefix, String name, String code, List<String> lines) {
        first("(?ms)^(?:export )?(?:class|interface) %s\\b([^\\n]*)(.*?)^}".formatted(name), code)
                .ifPresent(type -> {
                    first("extends (\\w+)", type.group(1))
                            .ifPresent(base -> describeNode(prefix, base.group(1), code, lines));
                    find(NODE_MEMBER, type.group(2))
                            .filter(member ->
                                    member.group(1) == null && !member.group(2).equals("constructor"))
                            .forEach(member -> describeMember(prefix + member.group(2), member.group(3), code, lines));
                    first("(?s)constructor\\(.*?\\) \\{", type.group(2)).stream()
                            .flatMap(constructor ->
                                    find("(?m)(?:^|[(,]) *(?:readonly|public) (\\w+)", constructor.group()))
                            .forEach(field -> lines.add(prefix + field.group(1)));
                });
    }

    /** Includes the options whose type is not exported. */
    private static void describeMember(String path, String signature, String code, List<String> lines) {
        lines.add(path);
        if (signature.startsWith("?") && !path.contains(" takes ")) {
            lines.add(path + " is optional");
        }
        first("options\\??: (.*?)( = |\\))", signature).ifPresent(options -> {
            find("(\\w+)\\?:", options.group(1)).forEach(option -> lines.add(path + " takes " + option.group(1)));
            find("(?:^|& )(\\w+)", options.group(1))
                    .forEach(type -> describeNode(path + " takes ", type.group(1), code, lines));
        });
    }

    private static String sources(Path folder, String glob) throws IOException {
        List<Path> files = new ArrayList<>();
        try (var found = Files.newDirectoryStream(folder, glob)) {
            found.forEach(files::add);
        }
        var text = new StringBuilder();
        for (Path file : files.stream().sorted().toList()) {
            text.append(Files.readString(file));
        }
        return text.toString();
    }

    private static Optional<MatchResult> first(String regex, String text) {
        return find(regex, text).findFirst();
    }

    private static Stream<MatchResult> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }
}
