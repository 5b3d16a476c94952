package io.flotilla.mirror.admin;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.GroupComparison;
import io.flotilla.mirror.compare.GroupOffsets;
import io.flotilla.mirror.compare.Selection;
import io.flotilla.mirror.compare.Source;
import io.flotilla.proto.internal.v1.CopiedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** One pass over the groups of both clusters. */
final class OffsetCopier {
    static final int GROUPS_PER_CALL = 100;

    private final Pass pass;
    private final GroupComparison comparison;
    private final Selection selection;

    OffsetCopier(Pass pass, GroupComparison comparison) {
        this.pass = pass;
        this.comparison = comparison;
        this.selection = Selection.of(pass.mirror().settings());
    }

    CompletableFuture<Void> copy() {
        return pass.source().groups().thenCompose(listing -> {
            // The groups of the other coordinators are still copied.
            listing.errors().forEach((resource, error) -> pass.findings().failed(resource, error));
            Map<String, Source.Group> listed = listing.values();
            var shares = new ShareGroupCopier(pass, comparison);
            if (pass.mode().applies() && listing.errors().isEmpty()) {
                selection.checkGroups(Sets.union(listed.keySet(), shares.queueGroups()), pass.findings());
            }
            if (pass.mode() == Pass.Mode.PROMOTE) {
                Selection.noteUnselected(
                        "groups", Sets.filter(listed.keySet(), id -> !shares.isSelected(id)), pass.findings());
            }
            Map<String, Source.Group> consumers =
                    Maps.filterValues(listed, group -> group.type() != Source.GroupType.SHARE);
            return copyConsumers(consumers).thenCompose(done -> shares.copy(listed));
        });
    }

    private CompletableFuture<Void> copyConsumers(Map<String, Source.Group> listed) {
        return pass.local().groupIds(pass.task(), pass.findings()).thenCompose(here -> {
            Set<String> groups = new TreeSet<>(Sets.filter(listed.keySet(), selection::group));
            groups.addAll(pass.mode() == Pass.Mode.FULL_SYNC ? here : Sets.filter(here, selection::group));
            return AsyncTask.forEach(Iterables.partition(groups, GROUPS_PER_CALL), batch -> copyBatch(batch, listed));
        });
    }

    private CompletableFuture<Void> copyBatch(List<String> groups, Map<String, Source.Group> listed) {
        return compare(groups, listed).thenCompose(changes -> {
            if (changes.isEmpty() || !pass.mode().applies()) {
                return AsyncTask.done();
            }
            CompletableFuture<Void> stored = OffsetWriter.store(pass, changes, false);
            // A coordinator ignores an outdated change, and a consumer without membership may still be committing.
            return !pass.mode().isPromotion()
                    ? stored
                    : stored.thenCompose(done -> compare(List.copyOf(changes.keySet()), listed))
                            .thenAccept(left -> left.keySet()
                                    .forEach(id -> pass.findings()
                                            .difference(
                                                    Difference.OFFSETS.of(id),
                                                    "group " + id,
                                                    "its offsets still differ after they were copied",
                                                    "stop its consumers in both clusters")));
        });
    }

    /** Returns the offsets to store, by group. */
    private CompletableFuture<Map<String, List<CopiedOffset>>> compare(
            List<String> groups, Map<String, Source.Group> listed) {
        return pass.local().offsets(pass.task(), groups, pass.findings()).thenCompose(here -> {
            Map<String, List<CopiedOffset>> changes = new TreeMap<>();
            List<Source.Group> wanted = new ArrayList<>();
            here.forEach((id, group) -> {
                if (!selection.group(id)) {
                    changes.put(id, comparison.release(group));
                } else if (listed.containsKey(id) || comparison.dependsOnSource(group)) {
                    // A listing may be incomplete, so only a group's coordinator can tell that it has no offsets.
                    wanted.add(listed.getOrDefault(
                            id, new Source.Group(id, Source.GroupType.CONSUMER, Optional.of(false))));
                }
            });
            return pass.source().offsets(wanted, pass.mode().isPromotion()).thenApply(source -> {
                source.errors().forEach((id, error) -> reportUnreadable(id, error, listed.containsKey(id)));
                for (Source.Group group : wanted) {
                    GroupOffsets there = source.values().get(group.id());
                    if (there != null) {
                        changes.put(group.id(), decide(group, Objects.requireNonNull(here.get(group.id())), there));
                    }
                }
                changes.values().removeIf(List::isEmpty);
                return changes;
            });
        });
    }

    private List<CopiedOffset> decide(Source.Group group, GroupOffsets here, GroupOffsets source) {
        if (pass.mode().isPromotion()) {
            comparison.checkStopped(group, source, pass.findings());
        }
        return comparison.compare(group.id(), here, source, pass.findings()).stream()
                .filter(change -> !change.getDelete() || pass.mode() != Pass.Mode.SYNC)
                .toList();
    }

    private void reportUnreadable(String id, String error, boolean listed) {
        if (listed) {
            pass.findings().failed(Difference.OFFSETS.of(id), "group " + id, error);
        } else {
            pass.findings()
                    .difference(
                            Difference.OFFSETS.of(id),
                            "group " + id,
                            "its offsets here cannot be compared: " + error,
                            "exclude it with --groups if it runs only here");
        }
    }
}
