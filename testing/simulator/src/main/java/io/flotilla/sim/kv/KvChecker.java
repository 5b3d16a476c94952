package io.flotilla.sim.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.GetResponse;
import io.flotilla.proto.v1.GrantLeaseResponse;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.InitTransactionsResponse;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KeepAliveResponse;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import io.flotilla.proto.v1.LockResponse;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.TxnResponse;
import io.flotilla.proto.v1.WatchKeysRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a history of the key-value store is linearizable. Responses carry revisions, so no search is needed: each
 * call must agree with the {@link KvModel} at its revision, and revisions must agree with real time.
 */
public final class KvChecker {
    /** The rules that a history can break. */
    public enum Rule {
        KvLinearizable,
        KvAppliedOnce,
        KvWatchComplete,
        KvLockExclusive,
        KvLeaseLasts,
        KvFenced
    }

    private final KvModel model = new KvModel();
    private final BiConsumer<Rule, String> violations;

    /** The revisions in which each value was put. */
    private final Map<ByteString, List<Long>> revisionsByValue = new LinkedHashMap<>();

    /** By time: the highest revision that a finished call had seen. Both ascend. */
    private final NavigableMap<Long, Long> seenAt = new TreeMap<>();

    private final NavigableMap<Long, Long> firstSeen = new TreeMap<>();

    /** @param beyondWitness calls with a revision that the witness had not reached, which were not checked */
    public record Counts(
            int transactions, int reads, int watchUpdates, int locks, int expiredLeases, int beyondWitness) {}

    private KvChecker(BiConsumer<Rule, String> violations) {
        this.violations = violations;
    }

    /** @param witness the responses of a watch of all keys from revision 0, in order */
    public static Counts check(
            List<WatchKeysResponse> witness, List<KvCall> history, BiConsumer<Rule, String> violations) {
        var checker = new KvChecker(violations);
        witness.forEach(checker.model::add);
        List<KvCall> calls = history.stream()
                .filter(call -> checker.isWitnessed(call))
                .sorted(Comparator.comparingLong(KvCall::endNanos))
                .toList();
        checker.index(calls);
        calls.forEach(checker::check);
        checker.checkFencing(calls);
        return new Counts(
                count(calls, TxnResponse.class),
                count(calls, GetResponse.class) + count(calls, ListResponse.class),
                count(calls, WatchKeysResponse.class),
                (int) calls.stream()
                        .filter(call -> tokenOf(call) > 0 && call.response() instanceof LockResponse)
                        .count(),
                checker.checkLeases(calls),
                history.size() - calls.size());
    }

    private static int count(List<KvCall> calls, Class<?> response) {
        return (int) calls.stream()
                .filter(call -> response.isInstance(call.response()))
                .count();
    }

    private boolean isWitnessed(KvCall call) {
        return Math.max(revisionOf(call), tokenOf(call)) <= model.revision;
    }

    /** 0 if the response has none. */
    private static long revisionOf(KvCall call) {
        Message response = call.response();
        Descriptors.FieldDescriptor field =
                response == null ? null : response.getDescriptorForType().findFieldByName("revision");
        return response == null || field == null ? 0 : (long) response.getField(field);
    }

    /** The token that the response has confirmed as the holder; 0 for none. */
    private static long tokenOf(KvCall call) {
        if (call.response() instanceof LockResponse response) {
            return response.getLock().getToken();
        }
        return call.response() != null && call.request() instanceof InitTransactionsRequest init
                ? init.getLock().getToken()
                : 0;
    }

    private void index(List<KvCall> calls) {
        model.changes.forEach((revision, events) -> events.stream()
                .filter(event -> !event.getDeleted())
                .forEach(event -> revisionsByValue
                        .computeIfAbsent(event.getEntry().getValue(), value -> new ArrayList<>())
                        .add(revision)));
        long highest = 0;
        for (KvCall call : calls) {
            long held = tokenOf(call) == 0 ? 0 : model.heldFrom(tokenOf(call));
            long seen = Math.max(revisionOf(call), held == Long.MAX_VALUE ? 0 : held);
            if (seen > highest) {
                highest = seen;
                seenAt.put(call.endNanos(), seen);
                firstSeen.put(seen, call.endNanos());
            }
        }
    }

    private void check(KvCall call) {
        long seenBefore = Optional.ofNullable(seenAt.lowerEntry(call.startNanos()))
                .map(Map.Entry::getValue)
                .orElse(0L);
        if (call.request() instanceof TxnRequest txn) {
            checkTxn(call, txn, seenBefore);
        } else if (call.request() instanceof GetRequest get && call.response() instanceof GetResponse found) {
            require(
                    found.getRevision() >= seenBefore,
                    Rule.KvLinearizable,
                    call,
                    "is stale: revision %s had been seen",
                    seenBefore);
            KeyValue expected = model.get(get.getKey(), found.getRevision()).orElse(KeyValue.getDefaultInstance());
            require(
                    found.getEntry().equals(expected),
                    Rule.KvLinearizable,
                    call,
                    "should have returned {%s}",
                    expected);
        } else if (call.request() instanceof ListRequest list && call.response() instanceof ListResponse page) {
            require(
                    list.getRevision() == 0
                            ? page.getRevision() >= seenBefore
                            : page.getRevision() == list.getRevision(),
                    Rule.KvLinearizable,
                    call,
                    "is stale: revision %s had been seen",
                    seenBefore);
            List<KeyValue> rest = model.list(list.getPrefix(), page.getRevision()).stream()
                    .filter(entry -> entry.getKey().compareTo(list.getStartAfter()) > 0)
                    .toList();
            require(
                    page.getEntriesList().equals(rest.subList(0, Math.min(rest.size(), list.getLimit())))
                            && page.getMore() == rest.size() > list.getLimit(),
                    Rule.KvLinearizable,
                    call,
                    "should have been the start of %s",
                    rest);
        } else if (call.request() instanceof WatchKeysRequest watch
                && call.response() instanceof WatchKeysResponse update) {
            checkWatch(call, watch, update, seenBefore);
        } else if (tokenOf(call) > 0) {
            long token = tokenOf(call);
            require(
                    model.heldFrom(token) != Long.MAX_VALUE && model.heldUntil(token) > seenBefore,
                    Rule.KvLockExclusive,
                    call,
                    "succeeded, but its token did not hold the lock at or after revision %s",
                    seenBefore);
        }
    }

    private void checkTxn(KvCall call, TxnRequest txn, long seenBefore) {
        List<Long> applied =
                revisionsByValue.getOrDefault(txn.getOperations(0).getPut().getValue(), List.of());
        require(
                applied.size() <= (call.notApplied() ? 0 : 1),
                Rule.KvAppliedOnce,
                call,
                "was applied in revisions %s",
                applied);
        TxnResponse response = (TxnResponse) call.response();
        if (response != null) {
            require(
                    applied.equals(response.getSucceeded() ? List.of(response.getRevision()) : List.of()),
                    Rule.KvAppliedOnce,
                    call,
                    "was applied in revisions %s",
                    applied);
            int failed = model.failedCondition(txn, response.getRevision() - 1);
            require(
                    failed == (response.getSucceeded() ? -1 : response.getFailedCondition()),
                    Rule.KvLinearizable,
                    call,
                    "should have failed condition %s",
                    failed);
            require(
                    response.getRevision() > seenBefore,
                    Rule.KvLinearizable,
                    call,
                    "precedes revision %s, which had been seen",
                    seenBefore);
        }
        for (long revision : applied) {
            List<KeyEvent> expected = model.eventsOf(txn, revision);
            require(
                    revision > seenBefore
                            && model.failedCondition(txn, revision - 1) < 0
                            && expected.equals(model.changes.get(revision)),
                    Rule.KvLinearizable,
                    call,
                    "had the wrong effect in revision %s",
                    revision);
        }
    }

    private void checkWatch(KvCall call, WatchKeysRequest watch, WatchKeysResponse update, long seenBefore) {
        List<KeyEvent> expected;
        if (!watch.hasAfterRevision()) {
            require(
                    update.getRevision() >= seenBefore,
                    Rule.KvLinearizable,
                    call,
                    "is stale: revision %s had been seen",
                    seenBefore);
            expected = model.list(watch.getKey(), update.getRevision()).stream()
                    .map(entry -> KeyEvent.newBuilder().setEntry(entry).build())
                    .toList();
        } else if (update.getRevision() < watch.getAfterRevision()) {
            require(false, Rule.KvWatchComplete, call, "went back from revision %s", watch.getAfterRevision());
            return;
        } else {
            expected =
                    model.changes.subMap(watch.getAfterRevision(), false, update.getRevision(), true).values().stream()
                            .flatMap(List::stream)
                            .filter(event -> event.getEntry().getKey().startsWith(watch.getKey()))
                            .toList();
        }
        require(
                update.getEventsList().equals(expected),
                Rule.KvWatchComplete,
                call,
                "should have had the events %s",
                expected);
    }

    /**
     * No client may see that a lease's key is gone while its owner can rely on it. Returns how many such leases ended.
     */
    private int checkLeases(List<KvCall> calls) {
        Map<Long, Long> goneNanos = new TreeMap<>();
        model.versions.subMap("/leased/", "/leased0").values().stream()
                .filter(versions -> versions.size() > 1)
                .forEach(versions -> Optional.ofNullable(firstSeen.ceilingEntry(versions.lastKey()))
                        .ifPresent(seen -> goneNanos.put(
                                versions.firstEntry().getValue().getEntry().getLease(), seen.getValue())));
        for (KvCall call : calls) {
            if (call.response() instanceof GrantLeaseResponse granted) {
                requireLasts(call, granted.getTtlMs(), goneNanos.get(granted.getLease()));
            } else if (call.request() instanceof KeepAliveRequest request
                    && call.response() instanceof KeepAliveResponse renewed) {
                requireLasts(call, renewed.getTtlMs(), goneNanos.get(request.getLease()));
            }
        }
        return goneNanos.size();
    }

    private void requireLasts(KvCall call, int ttlMs, @Nullable Long goneNanos) {
        require(
                goneNanos == null || goneNanos >= call.startNanos() + ttlMs * 1_000_000L,
                Rule.KvLeaseLasts,
                call,
                "succeeded, but the lease's key was gone at %s ns",
                String.valueOf(goneNanos));
    }

    /** A later epoch of the transactional id never has a lower token. */
    private void checkFencing(List<KvCall> calls) {
        Map<Long, NavigableMap<Integer, KvCall>> byProducer = new TreeMap<>();
        for (KvCall call : calls) {
            if (call.response() instanceof InitTransactionsResponse init) {
                byProducer
                        .computeIfAbsent(init.getProducer().getProducerId(), id -> new TreeMap<>())
                        .put(init.getProducer().getProducerEpoch(), call);
            }
        }
        byProducer
                .values()
                .forEach(epochs -> epochs.forEach((epoch, call) -> Optional.ofNullable(epochs.lowerEntry(epoch))
                        .ifPresent(earlier -> require(
                                tokenOf(earlier.getValue()) <= tokenOf(call),
                                Rule.KvFenced,
                                call,
                                "fenced its successor, %s",
                                earlier.getValue()))));
    }

    private void require(boolean holds, Rule rule, KvCall call, String problem, Object value) {
        if (!holds) {
            violations.accept(
                    rule, call + " " + problem.replace("%s", value.toString().replaceAll("\\s+", " ")));
        }
    }
}
