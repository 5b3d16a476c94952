package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.ListTrashRequest;
import io.flotilla.proto.v1.ListTrashResponse;
import io.flotilla.proto.v1.PurgeTrashRequest;
import io.flotilla.proto.v1.ReadTrashRequest;
import io.flotilla.proto.v1.ReadTrashResponse;
import io.flotilla.proto.v1.ReleaseTrashRequest;
import io.flotilla.proto.v1.ReleaseTrashResponse;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The calls of trash.proto, for {@code flotilla trash}. They block the calling thread, and throw
 * {@link FlotillaException} on a failure other than that of single brokers. Owned and closed by an {@link Admin}.
 * Thread-safe.
 */
public final class TrashAdmin {
    private final AdminCalls calls;
    private final Supplier<ClusterDescription> cluster;

    /** An entry, and the broker that has it. */
    public record Entry(int brokerId, TrashEntry entry) {}

    /** @param failures by broker id, why some or all of a broker's entries are missing */
    public record Listing(List<Entry> entries, SortedMap<Integer, String> failures) {}

    /** @param failures by broker id, why a broker may still have entries */
    public record Purged(int entries, SortedMap<Integer, String> failures) {}

    TrashAdmin(AdminCalls calls, Supplier<ClusterDescription> cluster) {
        this.calls = calls;
        this.cluster = cluster;
    }

    /** @param topic empty for all */
    public Listing list(String topic) {
        List<Entry> entries = new ArrayList<>();
        var failures = onEveryBroker(broker -> {
            var request = ListTrashRequest.newBuilder().setBrokerId(broker).setTopic(topic);
            ListTrashResponse page;
            do {
                var retried = new RetriedErrors();
                page = calls.call(
                        TrashServiceGrpc.getListTrashMethod(),
                        request.build(),
                        Optional.empty(),
                        response -> retried.of(response.getError()));
                page.getEntriesList().forEach(entry -> entries.add(new Entry(broker, entry)));
                request.setAfter(page.getNextAfter());
            } while (!page.getNextAfter().isEmpty());
            return page.getError();
        });
        return new Listing(entries, failures);
    }

    /** @param topic empty for all */
    public Purged purge(String topic) {
        int[] entries = {0};
        var failures = onEveryBroker(broker -> {
            var request = PurgeTrashRequest.newBuilder().setBrokerId(broker).setTopic(topic);
            var retried = new RetriedErrors();
            return calls.call(TrashServiceGrpc.getPurgeTrashMethod(), request.build(), Optional.empty(), response -> {
                        entries[0] += response.getEntries(); // also those of an attempt that is repeated
                        return retried.of(response.getError());
                    })
                    .getError();
        });
        return new Purged(entries[0], failures);
    }

    /** The response holds the error of the broker that has the entry. */
    public ReadTrashResponse read(ReadTrashRequest request) {
        return calls.call(TrashServiceGrpc.getReadTrashMethod(), request);
    }

    /** The room in the broker's log directories. The response holds that broker's error. */
    public ListTrashResponse rooms(int brokerId) {
        var retried = new RetriedErrors();
        return calls.call(
                TrashServiceGrpc.getListTrashMethod(),
                ListTrashRequest.newBuilder()
                        .setBrokerId(brokerId)
                        .setRooms(true)
                        .build(),
                Optional.empty(),
                response -> retried.of(response.getError()));
    }

    /** The response holds the error of the broker that has the entry. */
    public ReleaseTrashResponse release(ReleaseTrashRequest request) {
        var retried = new RetriedErrors();
        return calls.call(
                TrashServiceGrpc.getReleaseTrashMethod(),
                request,
                Optional.empty(),
                response -> retried.of(response.getError()));
    }

    private SortedMap<Integer, String> onEveryBroker(Function<Integer, Error> action) {
        SortedMap<Integer, String> failures = new TreeMap<>();
        for (var broker : cluster.get().brokers()) {
            try {
                errorOf(action.apply(broker.id())).ifPresent(error -> failures.put(broker.id(), error.message()));
            } catch (FlotillaException e) {
                if (e.error().code() != ErrorCode.OVERLOADED && e.error().code() != ErrorCode.REQUEST_TIMED_OUT) {
                    throw e;
                }
                failures.put(broker.id(), e.error().message());
            }
        }
        return failures;
    }

    /** Selects the errors in the responses of one call that are worth another attempt. */
    private static final class RetriedErrors {
        /** The broker is still applying a deletion, or its replicas are catching up. */
        private boolean wasBusy;

        /** A broker that times out at once is probably down. One that was busy may just have had too little time. */
        Optional<FlotillaError> of(Error error) {
            return errorOf(error).filter(found -> {
                wasBusy |= found.code() == ErrorCode.OVERLOADED;
                return found.code() == ErrorCode.OVERLOADED || (wasBusy && found.code() == ErrorCode.REQUEST_TIMED_OUT);
            });
        }
    }

    private static Optional<FlotillaError> errorOf(Error error) {
        return error.equals(Error.getDefaultInstance()) ? Optional.empty() : Optional.of(Errors.ofMessage(error));
    }
}
