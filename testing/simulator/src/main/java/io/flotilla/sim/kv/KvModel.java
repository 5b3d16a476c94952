package io.flotilla.sim.kv;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.KeyCondition;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.KeyValue;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.WatchKeysResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Every version of every key, as a witness of all changes saw them. Shares no code with the store. */
final class KvModel {
    final NavigableMap<Long, List<KeyEvent>> changes = new TreeMap<>();
    final NavigableMap<String, NavigableMap<Long, KeyEvent>> versions = new TreeMap<>();

    /** The model has all changes up to this revision. */
    long revision;

    /** From which revision each token held its lock, and from which it no longer did. */
    private final Map<Long, Long> heldFrom = new TreeMap<>();

    private final Map<Long, Long> heldUntil = new TreeMap<>();
    private final Map<String, NavigableSet<Long>> queues = new TreeMap<>();

    void add(WatchKeysResponse response) {
        Map<Long, List<KeyEvent>> added = new TreeMap<>();
        response.getEventsList()
                .forEach(event -> added.computeIfAbsent(event.getEntry().getModRevision(), absent -> new ArrayList<>())
                        .add(event));
        added.forEach((at, events) -> {
            changes.put(at, events);
            events.forEach(event -> apply(at, event));
            queues.values().stream()
                    .filter(queue -> !queue.isEmpty())
                    .forEach(queue -> heldFrom.putIfAbsent(queue.first(), at));
        });
        revision = response.getRevision();
    }

    private void apply(long at, KeyEvent event) {
        String key = event.getEntry().getKey();
        versions.computeIfAbsent(key, absent -> new TreeMap<>()).put(at, event);
        if (event.getEntry().getLock()) {
            int slash = key.lastIndexOf('/');
            long token = Long.parseLong(key.substring(slash + 1));
            NavigableSet<Long> queue = queues.computeIfAbsent(key.substring(0, slash), absent -> new TreeSet<>());
            if (event.getDeleted()) {
                queue.remove(token);
                heldUntil.put(token, at);
            } else {
                queue.add(token);
            }
        }
    }

    Optional<KeyValue> get(String key, long at) {
        return Optional.ofNullable(versions.getOrDefault(key, Collections.emptyNavigableMap())
                        .floorEntry(at))
                .map(Map.Entry::getValue)
                .filter(event -> !event.getDeleted())
                .map(KeyEvent::getEntry);
    }

    List<KeyValue> list(String prefix, long at) {
        return versions.tailMap(prefix).keySet().stream()
                .takeWhile(key -> key.startsWith(prefix))
                .flatMap(key -> get(key, at).stream())
                .toList();
    }

    /** Long.MAX_VALUE if the token never held its lock. */
    long heldFrom(long token) {
        return heldFrom.getOrDefault(token, Long.MAX_VALUE);
    }

    long heldUntil(long token) {
        return heldUntil.getOrDefault(token, Long.MAX_VALUE);
    }

    /** The index of the first condition that does not hold at the revision; -1 if all do. */
    int failedCondition(TxnRequest txn, long at) {
        return IntStream.range(0, txn.getConditionsCount())
                .filter(i -> !holds(txn.getConditions(i), at))
                .findFirst()
                .orElse(-1);
    }

    private boolean holds(KeyCondition condition, long at) {
        Optional<KeyValue> entry = get(condition.getKey(), at);
        long token = condition.getHolds().getToken();
        return switch (condition.getTestCase()) {
            case EXISTS -> entry.isPresent() == condition.getExists();
            case MOD_REVISION -> entry.map(KeyValue::getModRevision).orElse(0L) == condition.getModRevision();
            case VALUE -> entry.map(KeyValue::getValue).equals(Optional.of(condition.getValue()));
            case HOLDS, TEST_NOT_SET -> heldFrom(token) <= at && at < heldUntil(token);
        };
    }

    /** The events of a transaction that succeeds in the given revision. */
    List<KeyEvent> eventsOf(TxnRequest txn, long at) {
        List<KeyEvent> events = new ArrayList<>();
        for (KeyOperation operation : txn.getOperationsList()) {
            String key = operation.getPut().getKey()
                    + operation.getDelete().getKey()
                    + operation.getAdd().getKey();
            Optional<KeyValue> before = get(key, at - 1);
            KeyValue.Builder entry = KeyValue.newBuilder().setKey(key).setModRevision(at);
            if (operation.hasDelete()) {
                before.ifPresent(any -> events.add(
                        KeyEvent.newBuilder().setEntry(entry).setDeleted(true).build()));
                continue;
            }
            entry.setCreateRevision(before.map(KeyValue::getCreateRevision).orElse(at))
                    .setLease(operation.getPut().getLease())
                    .setValue(operation.getPut().getValue());
            if (operation.hasAdd()) {
                long count = before.map(
                                counter -> Long.parseLong(counter.getValue().toStringUtf8()))
                        .orElse(0L);
                entry.setValue(ByteString.copyFromUtf8(
                        Long.toString(count + operation.getAdd().getDelta())));
            }
            events.add(KeyEvent.newBuilder().setEntry(entry).build());
        }
        return events;
    }
}
