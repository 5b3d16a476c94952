package io.flotilla.broker.request.api;

import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The entries of a request that succeed or fail independently, each with the result of its ACL check. */
public final class AuthorizedItems<Q> {
    private final List<Q> items;
    private final List<Optional<FlotillaError>> denials;

    public AuthorizedItems(List<Q> items, Function<Q, Optional<FlotillaError>> check) {
        this.items = items;
        this.denials = items.stream().map(check).toList();
    }

    /** Runs the allowed entries; returns {@code empty} without running if all are denied. */
    public <T> CompletableFuture<T> run(T empty, Function<List<Q>, ? extends CompletionStage<T>> action) {
        List<Q> allowed = IntStream.range(0, items.size())
                .filter(i -> denials.get(i).isEmpty())
                .mapToObj(items::get)
                .toList();
        return allowed.isEmpty() && !items.isEmpty()
                ? CompletableFuture.completedFuture(empty)
                : action.apply(allowed).toCompletableFuture();
    }

    /** Inserts the results of the denied entries among those of the allowed ones, in request order. */
    public <R> List<R> merge(List<R> results, BiFunction<Q, FlotillaError, R> denied) {
        Iterator<R> rest = results.iterator();
        List<R> all = new ArrayList<>();
        for (int i = 0; i < items.size(); i++) {
            if (denials.get(i).isPresent()) {
                all.add(denied.apply(items.get(i), denials.get(i).get()));
            } else if (rest.hasNext()) {
                all.add(rest.next());
            }
        }
        rest.forEachRemaining(all::add);
        return all;
    }
}
