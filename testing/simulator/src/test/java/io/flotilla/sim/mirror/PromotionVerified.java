package io.flotilla.sim.mirror;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.mirror.MirrorOffsets.Stored;
import io.flotilla.sim.run.MirrorLoad;
import io.flotilla.sim.source.ModelSource;
import io.flotilla.sim.source.SourceGroup;
import io.flotilla.sim.source.SourceLog;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Unless it is forced, a promotion makes the topic writable only if its records, its log start and the groups' offsets
 * equal the source's, or the request accepts the difference. A success also names each difference. A call that is
 * refused as NOT_APPLIED promotes nothing.
 *
 * <p>The source cannot be fenced, so what it changes during a call is exempt. Once the topic is writable, each cluster
 * deletes records and offsets on its own, and consumers advance here. A repeated call must therefore only find what was
 * left in the source.
 */
final class PromotionVerified implements Predicate {
    /** How long a call with an unknown outcome may still take effect. */
    private static final long DOUBT_NANOS = 40 * World.SECOND;

    private final ClusterView cluster;
    private final ModelSource source;
    private final MirroredTopic copy;
    private final MirrorOffsets offsets;
    private final Map<String, Long> counts = new TreeMap<>();

    /** Until then, an earlier call may still promote the topic despite a difference. */
    private long doubtUntilNanos;

    /** The calls that were not refused as NOT_APPLIED, including the running one. */
    private int unrefused;

    private record LogState(long start, long end, int versions) {
        static LogState of(SourceLog log) {
            return new LogState(log.start(), log.end(), log.versions().size());
        }
    }

    PromotionVerified(ClusterView cluster, ModelSource source, MirroredTopic copy, MirrorOffsets offsets) {
        this.cluster = cluster;
        this.source = source;
        this.copy = copy;
        this.offsets = offsets;
    }

    @Override
    public void afterEvent(ClusterView view, EventChanges changed) {
        check(unrefused > 0 || !copy.isPromoted(), "the topic is promoted, although every call was refused");
    }

    /** One call runs at a time. */
    Call begin(PromoteMirrorRequest request) {
        unrefused++;
        return new Call(request);
    }

    void count(BiConsumer<String, Long> count) {
        counts.forEach(count);
    }

    private void increment(String name) {
        counts.merge(name, 1L, Long::sum);
    }

    /** A request, and the state of the source when it was sent. */
    final class Call {
        private final PromoteMirrorRequest request;
        private final long startNanos = cluster.nowNanos();
        private final List<LogState> logs =
                source.partitions().stream().map(LogState::of).toList();
        private final List<Long> groupChanges =
                source.groups().stream().map(SourceGroup::changes).toList();

        /** Whether the topic was still mirrored, and only this call can excuse a difference. */
        private final boolean first = !copy.isPromoted() && startNanos >= doubtUntilNanos;

        /** The differences that the response names; empty unless the call succeeded. */
        private Optional<List<String>> named = Optional.empty();

        private Call(PromoteMirrorRequest request) {
            this.request = request;
        }

        void succeeded(List<MirrorFinding> findings) {
            check(copy.isPromoted(), "the call succeeded, but the topic is still mirrored");
            named = Optional.of(
                    findings.stream().map(MirrorFinding::getDifference).toList());
            if (request.getForce()) {
                increment("mirror: promotions forced");
                return;
            }
            compare();
            if (offsets.isKnown() && MirroredTopic.PARTITIONS.stream().allMatch(copy::isKnown)) {
                increment(MirrorLoad.VERIFIED);
                if (first) {
                    increment(MirrorLoad.VERIFIED + ", not repeats");
                }
            }
        }

        void failed(FlotillaError error) {
            if (error.outcome() == Outcome.NOT_APPLIED) {
                unrefused--;
                check(unrefused > 0 || !copy.isPromoted(), "the call promoted the topic, but failed with %s", error);
                increment("mirror: promotions refused");
                return;
            }
            if (request.getForce() || request.getAcceptCount() > 0) {
                doubtUntilNanos = cluster.nowNanos() + DOUBT_NANOS;
            }
            if (first && copy.isPromoted() && !request.getForce()) {
                compare();
            }
        }

        private void compare() {
            // A stopped partition's records, and so the offsets in it, may be others than the source's.
            List<Integer> partitions = MirroredTopic.PARTITIONS.stream()
                    .filter(number -> copy.isKnown(number) && !excuses(ModelSource.TOPIC, "stopped"))
                    .toList();
            partitions.forEach(this::compareLog);
            for (int i = 0; i < groupChanges.size(); i++) {
                SourceGroup group = source.groups().get(i);
                if (group.changes() == groupChanges.get(i) && !partitions.isEmpty()) {
                    require(!group.isActive() || excuses(group.id(), "members"), group.id() + " runs in the source");
                    partitions.forEach(number -> compareOffset(group, number));
                }
            }
        }

        private void compareLog(int partition) {
            SourceLog log = source.partitions().get(partition);
            LogState before = logs.get(partition);
            if (excuses(ModelSource.TOPIC, "records")
                    || before.versions() != log.versions().size()) {
                return;
            }
            boolean unchanged = before.equals(LogState.of(log));
            long end = before.end();
            if (excuses(ModelSource.TOPIC, "transaction")) {
                end = unchanged ? log.stableEnd() : before.start();
            }
            String prefix = "partition " + partition + " was " + before + " in the source, and its copy ";
            require(copy.end(partition) >= end, prefix + "ends at " + copy.end(partition));
            if (first && unchanged) {
                require(
                        copy.values(partition)
                                .tailMap(log.start())
                                .equals(log.committed().subMap(log.start(), end)),
                        prefix + "has other records");
                // The upper bound is the source's log start too, unless a client has since deleted records here.
                copy.start(partition)
                        .ifPresent(start -> require(
                                log.start() <= start
                                        && start <= copy.history(partition).logStart(),
                                prefix + "starts at " + start));
            }
        }

        private void compareOffset(SourceGroup group, int partition) {
            if (!offsets.isKnown() || excuses(group.id(), "offsets") || (!first && excuses(group.id(), "members"))) {
                return;
            }
            Optional<SourceGroup.Commit> there = group.offset(partition);
            List<Stored> here = offsets.since(group.id(), partition, startNanos);
            Stored last = here.get(here.size() - 1);
            // After the comparison, a consumer may commit and an offset may expire, but no other copy may arrive.
            Stream<Stored> compared =
                    last.isOwn() || last.offset() == MirrorOffsets.NONE ? here.stream() : Stream.of(last);
            require(
                    compared.anyMatch(stored -> there.map(commit -> matches(stored, commit))
                            .orElse(!first || stored.offset() == MirrorOffsets.NONE)),
                    group.id() + " has " + here + " in partition " + partition + ", and " + there + " in the source");
        }

        private boolean matches(Stored here, SourceGroup.Commit there) {
            if (here.offset() >= there.offset()) {
                return here.offset() == there.offset()
                        ? !first || here.metadata().equals(there.metadata())
                        : !first && here.isOwn();
            }
            // The group waits at the end of a shorter copy, which may still grow while the promotion commits.
            return excuses(ModelSource.TOPIC, "records")
                    ? here.offset() != MirrorOffsets.NONE
                    : (!first || excuses(ModelSource.TOPIC, "transaction"))
                            && here.offset() >= copy.end(there.partition());
        }

        private boolean excuses(String resource, String kind) {
            String difference = kind + ":" + resource;
            return Stream.of(kind, difference).anyMatch(request.getAcceptList()::contains)
                    && named.map(names -> names.contains(difference)).orElse(true);
        }

        private void require(boolean holds, String difference) {
            check(
                    holds,
                    "%s, but a %s call that accepted %s %s",
                    difference,
                    first ? "first" : "repeated",
                    request.getAcceptList(),
                    named.map(names -> "succeeded and named " + names).orElse("promoted the topic"));
        }
    }
}
