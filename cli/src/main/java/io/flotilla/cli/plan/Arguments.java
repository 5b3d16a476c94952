package io.flotilla.cli.plan;

import java.util.List;
import java.util.OptionalInt;

/** A script's NAME=VALUE arguments, which it has validated. An empty value stands for an option that is not given. */
record Arguments(List<String> words) {
    List<String> all(String name) {
        return words.stream()
                .filter(word -> word.startsWith(name + "="))
                .map(word -> word.substring(name.length() + 1))
                .toList();
    }

    String text(String name) {
        List<String> values = all(name);
        return values.isEmpty() ? "" : values.get(values.size() - 1);
    }

    boolean flag(String name) {
        return text(name).equals("true");
    }

    OptionalInt number(String name) {
        return text(name).isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(text(name)));
    }

    /** The words of a value that is separated by spaces. */
    List<String> list(String name) {
        return text(name).isBlank() ? List.of() : List.of(text(name).strip().split("\\s+", -1));
    }

    List<Integer> ids(String name) {
        return list(name).stream().map(Integer::valueOf).toList();
    }
}
