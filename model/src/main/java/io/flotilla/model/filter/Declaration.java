package io.flotilla.model.filter;

import io.flotilla.model.filter.DeclaredType.Kind;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** What some versions of a schema declare at one path of a filter. One thread at a time. */
final class Declaration {
    private final List<String> path;

    /** Whether a version has the whole path. */
    boolean found;

    final Set<Kind> kinds = EnumSet.noneOf(Kind.class);
    final SortedSet<String> symbols = new TreeSet<>();
    final Set<String> units = new LinkedHashSet<>();

    /** What each record or message declares that has the path's last part, by its name. */
    final Map<String, Declaration> byOwner = new LinkedHashMap<>();

    /** The index of the last part of the path that a type lacks; -1 if there is none. */
    int missingPart = -1;

    /** The members of the types that lack that part. */
    final SortedSet<String> otherNames = new TreeSet<>();

    /** Whether one of those types can have undeclared members. */
    boolean open;

    /** The records and messages on the path that have its next part, and those that lack it. */
    final Set<Step> taken = new LinkedHashSet<>();

    final Set<Step> blocked = new LinkedHashSet<>();

    record Step(int part, String type) {}

    Declaration(List<String> path) {
        this.path = path;
    }

    /** @param roots the types that a key or value of one version can have */
    void add(List<DeclaredType> roots) {
        List<DeclaredType> types = roots;
        for (int part = 0; part < path.size(); part++) {
            types = members(types, part);
        }
        for (DeclaredType type : types) {
            found = true;
            kinds.addAll(type.kinds());
            symbols.addAll(type.symbols());
            if (!type.unit().isEmpty()) {
                units.add(type.unit());
            }
        }
    }

    /** Each type once, or recursive unions would double them with each part. */
    private List<DeclaredType> members(List<DeclaredType> types, int part) {
        Set<DeclaredType> next = new LinkedHashSet<>();
        for (DeclaredType type : types) {
            List<DeclaredType> members = type.member(path.get(part));
            next.addAll(members);
            if (!type.name().isEmpty()) {
                (members.isEmpty() ? blocked : taken).add(new Step(part, type.name()));
                if (part == path.size() - 1) {
                    byOwner.computeIfAbsent(type.name(), any -> new Declaration(List.of()))
                            .add(members);
                }
            }
            if (members.isEmpty() && part >= missingPart) {
                if (part > missingPart) {
                    missingPart = part;
                    otherNames.clear();
                    open = false;
                }
                otherNames.addAll(type.memberNames());
                open |= type.isOpen();
            }
        }
        return List.copyOf(next);
    }
}
