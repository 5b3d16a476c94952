package io.flotilla.mirror.compare;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import java.util.Set;

/** The topics and groups that a mirror copies. Thread-safe. */
public record Selection(NamePatterns topics, NamePatterns excludedTopics, NamePatterns groups) {
    private static final String ADVICE =
            "a pattern must match whole names, such as 'orders.*', and the mirror's user needs DESCRIBE";

    /** Throws a FlotillaException if a setting is invalid. */
    public static Selection of(Mirror.Settings settings) {
        MirrorRules.validate(settings).ifPresent(error -> {
            throw error.exception();
        });
        return new Selection(
                NamePatterns.of(settings.topics()),
                NamePatterns.of(settings.excludeTopics()),
                NamePatterns.of(settings.groups()));
    }

    public boolean topic(String name) {
        return topics.matches(name) && !excludedTopics.matches(name);
    }

    public boolean group(String id) {
        return groups.matches(id);
    }

    /**
     * Reports the patterns that match nothing.
     *
     * @param copied the topics that the mirror has copied so far, which the source may have deleted since
     */
    public void checkTopics(Set<String> inSource, Set<String> copied, Findings findings) {
        if (copied.isEmpty() && inSource.stream().noneMatch(this::topic)) {
            findings.blocking(
                    "--topics " + topics, "it selects none of the source's " + inSource.size() + " topics", ADVICE);
        } else {
            topics.unmatched(Sets.union(inSource, copied))
                    .forEach(item -> findings.difference(
                            Difference.SELECTION.of(item), "--topics " + item, "it matches no topic", ADVICE));
        }
        excludedTopics
                .unmatched(inSource)
                .forEach(item -> findings.note("--exclude-topics " + item, "it matches no topic", ADVICE));
    }

    public void checkGroups(Set<String> inSource, Findings findings) {
        groups.unmatched(inSource)
                .forEach(item -> findings.difference(
                        Difference.SELECTION.of(item), "--groups " + item, "it matches no group", ADVICE));
    }

    /** Without DESCRIBE on the cluster, ListGroups silently omits the groups that the user may not describe. */
    public void checkListsAllGroups(Source.Cluster source, Findings findings) {
        if (groups.toString().isEmpty()) {
            return;
        }
        String problem = "the mirror's user may not see all of them";
        if (source.listsAllGroups().isEmpty()) {
            findings.note("the source's groups", problem, "check that it has DESCRIBE on the cluster");
        } else if (!source.listsAllGroups().get()) {
            findings.blocking(
                    Difference.GROUPS.toString(),
                    "the source's groups",
                    problem,
                    "allow it DESCRIBE on the cluster, or compare the offsets yourself");
        }
    }

    /** @param kind "topics" or "groups" */
    public static void noteUnselected(String kind, Set<String> names, Findings findings) {
        if (!names.isEmpty()) {
            findings.note(
                    "the source's " + kind,
                    "the mirror does not select " + names.size() + " of them: "
                            + String.join(", ", Iterables.limit(names, 100)),
                    "if applications need them here, select them with --alter --" + kind
                            + "; the offsets of a promoted topic can only be set by hand");
        }
    }
}
