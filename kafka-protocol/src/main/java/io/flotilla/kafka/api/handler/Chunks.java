package io.flotilla.kafka.api.handler;

import com.google.common.collect.Lists;
import io.flotilla.broker.peer.CompletableFutures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Splits the entries of a Kafka request into chunks that the request layer accepts in one call. */
public final class Chunks {
    /** The most reassignments, extended topics, ACLs, credentials or quotas in one controller command. */
    private static final int CHANGES_MAX = 1_000;

    private Chunks() {}

    /** Makes all calls at once, and concatenates their results in order. */
    public static <Q, R> CompletableFuture<List<R>> run(
            List<Q> entries, int entriesMax, Function<List<Q>, CompletionStage<List<R>>> call) {
        return CompletableFutures.allAsList(Lists.partition(entries, entriesMax).stream()
                        .map(chunk -> call.apply(chunk).toCompletableFuture())
                        .toList())
                .thenApply(results -> results.stream().flatMap(List::stream).toList());
    }

    /** Splits changes for the controller. An empty list still makes one call, so that the caller is authorized. */
    public static <Q, R> CompletableFuture<List<R>> runChanges(
            List<Q> changes, Function<List<Q>, CompletionStage<List<R>>> call) {
        return changes.isEmpty() ? call.apply(changes).toCompletableFuture() : run(changes, CHANGES_MAX, call);
    }
}
