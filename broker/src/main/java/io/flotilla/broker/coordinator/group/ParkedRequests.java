package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The JoinGroup and SyncGroup requests of one shard that have no response yet, by request id. Loop thread only. */
final class ParkedRequests {
    private final Map<Long, ResultCallback<ClassicResponse>> parked = new TreeMap<>();

    /** Parks a request. The returned callback completes it, unless the result is empty: then it stays parked. */
    ResultCallback<Optional<ClassicResponse>> park(long requestId, ResultCallback<ClassicResponse> callback) {
        parked.put(requestId, callback);
        return new ResultCallback<>() {
            @Override
            public void onResult(Optional<ClassicResponse> response) {
                response.ifPresent(immediate -> complete(requestId, immediate));
            }

            @Override
            public void onFailure(FlotillaError error) {
                complete(requestId, new ClassicResponse.Failed(error));
            }
        };
    }

    void push(List<MemberNotification> notifications) {
        for (MemberNotification notification : notifications) {
            if (notification instanceof MemberNotification.Responded responded) {
                complete(responded.connection(), responded.response());
            }
        }
    }

    void failAll(FlotillaError error) {
        List.copyOf(parked.keySet()).forEach(requestId -> complete(requestId, new ClassicResponse.Failed(error)));
    }

    private void complete(long requestId, ClassicResponse response) {
        ResultCallback<ClassicResponse> callback = parked.remove(requestId);
        if (callback != null && response instanceof ClassicResponse.Failed failed) {
            callback.onFailure(failed.error());
        } else if (callback != null) {
            callback.onResult(response);
        }
    }
}
