package io.flotilla.sim.cli.seeds;

import io.flotilla.sim.run.Family;
import java.util.Set;

/**
 * The counts that some seed of a family must raise in a run with {@code --features}. They name paths that only some
 * seeds reach; {@code Outcome.featureMinimums} has those that every seed must reach.
 */
final class RequiredCounts {
    private RequiredCounts() {}

    static Set<String> of(Family family) {
        return switch (family) {
            case PLAIN ->
                Set.of(
                        "batches read in Kafka's encoding",
                        "gateway: records read",
                        "gateway: records confirmed",
                        "transactions: aborted",
                        "transactions: offsets committed",
                        "transactions: committed by Transact",
                        "transactions: runs in which all had to end",
                        "upgrade: batches checked at an old level",
                        "upgrade: raises during a fault");
            case TRASH ->
                Set.of(
                        "trash: logs found after a tightened retention",
                        "trash: deleted topics evicted",
                        "trash: purges checked after a restart",
                        "trash: runs in which entries had to expire");
            case QUEUES ->
                Set.of(
                        "queues: redeliveries",
                        "queues: dead letters",
                        "queues: superseded receipts",
                        "queues: runs in which all had to drain");
            case JOBS ->
                Set.of(
                        "queues: jobs redriven",
                        "queues: purges of jobs",
                        "queues: deletions of the topic",
                        "queues: pages with parked records",
                        "queues: logs checked after retention",
                        "queues: logs checked after cleaning",
                        "queues: descriptions compared");
            case FILTERS ->
                Set.of(
                        "queues: records skipped under a single filter",
                        "queues: records skipped by their schema",
                        "queues: unreadable records",
                        "queues: redrives in place",
                        "queues: jobs redriven to a bound queue",
                        "queues: locks checked after they ended in a pause",
                        "queues: pages with parked records",
                        "queues: logs checked after cleaning",
                        "queues: depths compared without a worker");
            case MIRROR -> Set.of("mirror: local writes failed");
            case SETTINGS -> Set.of("settings: nodes removed", "settings: permissions that a node's file ends");
            case KV, REMOTE, SCHEMAS -> Set.of();
        };
    }
}
