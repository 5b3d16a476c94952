package io.flotilla.model.filter;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Compares a filter's conditions on the key, or those on the value, with schemas. One thread at a time. */
public final class SchemaFit {
    private final List<FieldUse> uses;

    /** By topic, and then by use. */
    private final Map<String, List<Declaration>> topics = new TreeMap<>();

    /** @param text what is wrong and how to correct it, in the names of this topic's schema */
    public record Mistake(String topic, String text) {}

    SchemaFit(List<FieldUse> uses) {
        this.uses = uses;
    }

    /** Whether the filter has no such conditions. */
    public boolean isEmpty() {
        return uses.isEmpty();
    }

    /** @param roots the types that a key or value can have in one version of the topic's schema */
    public void addVersion(String topic, List<DeclaredType> roots) {
        topics.computeIfAbsent(topic, any -> newDeclarations()).forEach(declaration -> declaration.add(roots));
    }

    /** Whether the topic's versions so far declare every name, and fit its conditions, so that no other is needed. */
    public boolean isSettled(String topic) {
        List<Declaration> declared = topics.get(topic);
        return declared != null
                && IntStream.range(0, uses.size())
                        .allMatch(use -> declared.get(use).found
                                && uses.get(use).mistake(declared.get(use)).isEmpty());
    }

    /** For the first name whose conditions fit none of the added topics, the mistake in each topic. Otherwise empty. */
    public List<Mistake> mistakes() {
        return IntStream.range(0, uses.size())
                .mapToObj(use -> topics.entrySet().stream()
                        .flatMap(topic -> uses.get(use).mistake(topic.getValue().get(use)).stream()
                                .map(text -> new Mistake(topic.getKey(), text)))
                        .toList())
                .filter(mistakes -> mistakes.size() == topics.size())
                .findFirst()
                .orElse(List.of());
    }

    /** Says how a version of a schema breaks a condition that fits the one before it; empty if it does not. */
    public Optional<String> breakage(List<DeclaredType> before, List<DeclaredType> after) {
        return uses.stream()
                .flatMap(use -> use.breakage(declare(use, before), declare(use, after)).stream())
                .findFirst();
    }

    /** Says why a condition cannot be meant for a schema whose first version this is; empty if it can. */
    public Optional<String> lastingMistake(List<DeclaredType> first) {
        return uses.stream()
                .flatMap(use -> use.lastingMistake(declare(use, first)).stream())
                .findFirst();
    }

    private List<Declaration> newDeclarations() {
        return uses.stream().map(use -> new Declaration(use.path())).toList();
    }

    private static Declaration declare(FieldUse use, List<DeclaredType> roots) {
        var declaration = new Declaration(use.path());
        declaration.add(roots);
        return declaration;
    }
}
