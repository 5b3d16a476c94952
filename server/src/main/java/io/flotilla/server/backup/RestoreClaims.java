package io.flotilla.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.broker.remote.store.ObjectStoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletionException;

/**
 * Lets the nodes of a restore agree on its generation and checkpoint, without conditional writes. Each node writes a
 * claim to the folder {@code GENERATION-restore}, and proceeds if it then finds none there for another checkpoint: of
 * two such nodes, the later one sees both. A restore can be joined until a cluster has started in its generation or a
 * later one.
 *
 * @param controllers the addresses that this node knows, which tell its restore from that of other nodes
 */
record RestoreClaims(BucketBackup bucket, int nodeId, List<String> controllers, RestoreOptions options) {
    private static final String SUFFIX = "-restore";
    private static final String BROKERS = "brokers ";

    /** Beside a running cluster, the latest checkpoint changes while the nodes of one restore are started. */
    private static final Duration JOIN_LAG_MAX = Duration.ofMinutes(10);

    /**
     * @param brokers a line for {@link RestoreOptions#brokers}. Version 0.4.0 writes none, and other metadata, so its
     *     nodes and these never share a restore
     * @param joined whether an earlier command began this restore
     * @param remarks what the operator must know about the choice
     */
    record Plan(int generation, BucketBackup.Entry checkpoint, String brokers, boolean joined, List<String> remarks) {
        UUID id() {
            return UUID.nameUUIDFromBytes((generation + " " + checkpoint.id() + brokers).getBytes(UTF_8));
        }
    }

    /** Stored as lines: the checkpoint's id, the selector, each controller, and the brokers. */
    private record Claim(int generation, String checkpoint, String selector, List<String> controllers) {
        String brokers() {
            return controllers.stream()
                    .filter(line -> line.startsWith(BROKERS))
                    .findFirst()
                    .orElse("");
        }
    }

    /** Changes nothing. With a generation, joins that restore whatever its controllers are. */
    Plan propose() throws IOException {
        String selector = options.selector();
        OptionalInt generation = options.generation();
        String brokers = BROKERS + options.brokers() + (options.readOnly() ? " read-only" : "");
        List<String> folders = bucket.folders();
        int started = folders.stream()
                .filter(name -> !name.endsWith(SUFFIX))
                .mapToInt(BucketBackup::recoveries)
                .max()
                .orElse(0);
        List<Claim> open = folders.stream()
                .map(BucketBackup::recoveries)
                .filter(number -> number > started)
                .flatMap(number -> read(number).stream())
                .toList();
        int joinable = generation.orElseGet(() -> open.stream()
                .filter(claim -> !Collections.disjoint(claim.controllers(), controllers))
                .mapToInt(Claim::generation)
                .max()
                .orElse(0));
        List<Claim> earlier =
                open.stream().filter(claim -> claim.generation() == joinable).toList();
        List<Claim> claims = earlier.stream()
                .filter(claim -> claim.brokers().equals(brokers))
                .toList();
        List<String> remarks = new ArrayList<>();
        BucketBackup.Entry checkpoint = choose(claims, remarks);
        bucket.describeChoice(selector, checkpoint).forEach(remarks::add);
        if (claims.stream().anyMatch(claim -> claim.checkpoint().equals(checkpoint.id()))) {
            return new Plan(joinable, checkpoint, brokers, true, remarks);
        }
        earlier.stream()
                .findFirst()
                .ifPresent(claim -> remarks.add("Not continuing the unfinished restore of checkpoint "
                        + (claim.checkpoint() + " " + claim.brokers().replace(BROKERS + "[]", "")).strip()
                        + " in generation " + joinable
                        + ". A node that it has filled must be emptied, and restored again."));
        int used = Math.max(
                open.stream().mapToInt(Claim::generation).max().orElse(started),
                BucketBackup.recoveries(checkpoint.keys().generation()));
        int next = generation.orElse(used + 1);
        if (next <= used || next > NodeRestore.GENERATION_MAX) {
            throw new IOException("cannot restore " + checkpoint.id() + " in generation " + next + ": it must be above "
                    + used + " and at most " + NodeRestore.GENERATION_MAX
                    + "; omit --generation, or delete the folders of past rehearsals in "
                    + bucket.store().uri(bucket.clusterId()));
        }
        return new Plan(next, checkpoint, brokers, false, remarks);
    }

    /** Follows the first node's choice for the same selector, unless much newer records exist. */
    private BucketBackup.Entry choose(List<Claim> claims, List<String> remarks) throws IOException {
        String selector = options.selector();
        BucketBackup.Entry claimed = bucket.list().stream()
                .filter(entry -> claims.stream()
                        .anyMatch(claim -> claim.selector().equals(selector)
                                && claim.checkpoint().equals(entry.id())))
                .findFirst()
                .orElse(null);
        if (claimed == null) {
            return bucket.selectForRestore(selector);
        }
        BucketBackup.Entry current = bucket.select(selector);
        if (!current.keys().equals(claimed.keys())
                || current.time().isAfter(claimed.time().plus(JOIN_LAG_MAX))) {
            throw new IOException("an unfinished restore on these controllers took checkpoint " + claimed + " for '"
                    + selector + "', which is now " + current + ". Give the id of the first to continue that restore,"
                    + " or of the second to begin again on every node");
        } else if (!current.equals(claimed)) {
            remarks.add("Checkpoint " + current + " is newer than the first node's choice. To restore it instead,"
                    + " give its id on every node.");
        }
        return claimed;
    }

    /** Returns false if another checkpoint is claimed in the plan's generation. */
    boolean claim(Plan plan) throws IOException {
        if (options.readOnly()) {
            return true;
        }
        String folder = folder(plan.generation());
        String key = folder + plan.id() + "-" + nodeId;
        boolean repeated = bucket.keysIn(folder).contains(key);
        if (!repeated) {
            String text = plan.checkpoint().id() + "\n" + options.selector() + "\n" + String.join("\n", controllers)
                    + "\n" + plan.brokers();
            try {
                bucket.store().put(key, text.getBytes(UTF_8)).join();
            } catch (CompletionException e) {
                if (e.getCause() instanceof ObjectStoreException refused && refused.isDenied()) {
                    throw new IOException(refused.getMessage()
                            + ". To rehearse with these credentials, pass --read-only" + " and the checkpoint's id, "
                            + plan.checkpoint().id());
                }
                throw e;
            }
        }
        boolean agreed = bucket.keysIn(folder).stream().allMatch(other -> other.startsWith(folder + plan.id()));
        if (!agreed && !repeated) {
            bucket.store().delete(key).join();
        }
        return agreed;
    }

    private String folder(int generation) {
        return bucket.clusterId() + "/" + generation + SUFFIX + "/";
    }

    private List<Claim> read(int generation) {
        List<Claim> claims = new ArrayList<>();
        for (String key : bucket.keysIn(folder(generation))) {
            try {
                List<String> lines = bucket.store()
                        .get(key, 0, 1 << 16, in -> new String(in.readAllBytes(), UTF_8))
                        .join()
                        .lines()
                        .toList();
                // A corrupt claim still takes its generation.
                claims.add(
                        lines.size() < 2
                                ? new Claim(generation, "", "", List.of())
                                : new Claim(generation, lines.get(0), lines.get(1), lines.subList(2, lines.size())));
            } catch (CompletionException e) {
                boolean withdrawn = e.getCause() instanceof ObjectStoreException cause
                        && cause.kind() == ObjectStoreException.Kind.NOT_FOUND;
                if (!withdrawn) {
                    throw e;
                }
            }
        }
        return claims;
    }
}
