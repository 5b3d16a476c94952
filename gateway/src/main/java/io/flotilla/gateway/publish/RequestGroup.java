package io.flotilla.gateway.publish;

import com.google.common.primitives.ImmutableIntArray;
import io.flotilla.proto.v1.PublishResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Consecutive small requests of one call, which are published as one. Requests join only if a validation error of one
 * would apply to all. Not thread-safe.
 */
public final class RequestGroup {
    private static final int BYTES_MAX = 16 << 10;

    /** So that every failed record has an error message. */
    private static final int RECORDS_MAX = PendingPublish.MESSAGES_MAX;

    private final PublishSession session;
    private final List<RawPublishRequest> requests = new ArrayList<>(1);
    private final ImmutableIntArray.Builder recordCounts = ImmutableIntArray.builder(1);
    private final boolean joinable;
    private int bytes;
    private int records;

    public RequestGroup(PublishSession session, RawPublishRequest first) {
        this.session = session;
        this.joinable = first.sizeBytes() <= BYTES_MAX / 2 && first.recordCount() < RECORDS_MAX && isPlain(first);
        add(first);
    }

    /** False if no request could join. */
    public boolean isJoinable() {
        return joinable;
    }

    public boolean tryAdd(RawPublishRequest request) {
        RawPublishRequest first = requests.get(0);
        boolean joins = joinable
                && bytes + request.sizeBytes() <= BYTES_MAX
                && records + request.recordCount() <= RECORDS_MAX
                && isPlain(request)
                && request.hasKey(0) == first.hasKey(0)
                && request.timeoutMs() == first.timeoutMs()
                && request.topic().equals(first.topic())
                && (requests.size() > 1 || session.sharedBytesMax(first.topic()) >= 4 * BYTES_MAX);
        if (joins) {
            add(request);
        }
        return joins;
    }

    private void add(RawPublishRequest request) {
        requests.add(request);
        recordCounts.add(request.recordCount());
        records += request.recordCount();
        bytes += request.sizeBytes();
    }

    private static boolean isPlain(RawPublishRequest request) {
        for (int i = 0; i < request.recordCount(); i++) {
            if (request.hasPartition(i) || request.hasTimestamp(i) || request.hasKey(i) != request.hasKey(0)) {
                return false;
            }
        }
        return request.recordCount() > 0
                && request.producerToken().isEmpty()
                && !request.hasSequence()
                && !request.hasAnyDelay()
                && !request.hasAnyJson();
    }

    /** Call it once; no request can be added afterwards. */
    public CompletableFuture<PublishResponse> publish() {
        RawPublishRequest all = requests.size() == 1 ? requests.get(0) : RawPublishRequest.concatenate(requests);
        requests.clear();
        return session.publish(all);
    }

    /** Turns the result of {@link #publish} into one response per request, in order. */
    public void split(PublishResponse response, Consumer<PublishResponse> responses) {
        ImmutableIntArray counts = recordCounts.build();
        int start = 0;
        for (int i = 0; i < counts.length(); i++) {
            boolean whole = counts.length() == 1 || response.getResultsCount() == 0;
            responses.accept(whole ? response : PendingPublish.part(response, start, start + counts.get(i)));
            start += counts.get(i);
        }
    }
}
