package io.flotilla.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.broker.remote.store.ObjectStoreException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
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
record RestoreClaims(BucketBackup bucket, int nodeId, List<String> controllers) {
    private static final String SUFFIX = "-restore";

    /** @param joined whether an earlier command began this restore */
    record Plan(int generation, BucketBackup.Entry checkpoint, boolean joined) {
        UUID id() {
            return UUID.nameUUIDFromBytes((generation + " " + checkpoint.id()).getBytes(UTF_8));
        }
    }

    /** Stored as lines: the checkpoint's id, the selector, and each controller. */
    private record Claim(int generation, String checkpoint, String selector, List<String> controllers) {}

    /** Changes nothing. With a generation, joins that restore whatever its controllers are. */
    Plan propose(String selector, OptionalInt generation) throws IOException {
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
        List<Claim> claims =
                open.stream().filter(claim -> claim.generation() == joinable).toList();
        Optional<BucketBackup.Entry> chosen = bucket.list().stream()
                .filter(entry -> claims.stream()
                        .anyMatch(claim -> claim.selector().equals(selector)
                                && claim.checkpoint().equals(entry.id())))
                .findFirst();
        BucketBackup.Entry checkpoint = chosen.isPresent() ? chosen.get() : bucket.selectForRestore(selector);
        if (claims.stream().anyMatch(claim -> claim.checkpoint().equals(checkpoint.id()))) {
            return new Plan(joinable, checkpoint, true);
        }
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
        return new Plan(next, checkpoint, false);
    }

    /** Returns false if another checkpoint is claimed in the plan's generation. */
    boolean claim(Plan plan, String selector) {
        String folder = folder(plan.generation());
        String key = folder + plan.id() + "-" + nodeId;
        boolean repeated = bucket.keysIn(folder).contains(key);
        if (!repeated) {
            bucket.store()
                    .put(
                            key,
                            (plan.checkpoint().id() + "\n" + selector + "\n" + String.join("\n", controllers))
                                    .getBytes(UTF_8))
                    .join();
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
