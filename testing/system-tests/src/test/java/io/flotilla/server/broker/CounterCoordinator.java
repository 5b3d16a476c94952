package io.flotilla.server.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Int64Value;
import io.flotilla.broker.coordinator.runtime.Coordinator;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.CoordinatorStateMachine;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** A complete coordinator: named counters. To need no schema of its own, it borrows two messages. */
record CounterCoordinator(CoordinatorRuntime<Counters> runtime) implements Coordinator {
    /** The table entry. */
    static final InternalTopic TOPIC = new InternalTopic(
            "__counters",
            FeatureRange.CURRENT.max(),
            /* partitionsMax= */ 50,
            Map.of(),
            Map.of(),
            /* superUsersOnly= */ false,
            new InternalTopic.Terms("counter", "counters", "client of the counters", "counts"));

    /** Increments the counter that the request's group names, and returns its value. */
    static final MethodDescriptor<ShareRequest, Int64Value> INCREMENT = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(ShareRequest.getDefaultInstance()),
                    ProtoUtils.marshaller(Int64Value.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("test.CounterService/Increment")
            .build();

    static CounterCoordinator create(CoordinatorRuntime.Ports ports) {
        return new CounterCoordinator(new CoordinatorRuntime<>(ports, Counters::new, change -> false));
    }

    CompletableFuture<Int64Value> increment(ShareRequest request) {
        String key = request.getGroup();
        return CallbackFuture.of(reply -> runtime.submit(key, counters -> counters.increment(key), reply));
    }

    static final class Counters implements CoordinatorStateMachine {
        private static final CoordinatorResult<Boolean> NO_CHANGE = CoordinatorResult.of(List.of(), true);

        private final Map<String, Long> values = new TreeMap<>();
        private long deadlineNanos = Long.MAX_VALUE;
        private Runnable timer = () -> {};

        CoordinatorResult<Int64Value> increment(String key) {
            long value = values.merge(key, 1L, Long::sum);
            var record = new CoordinatorRecord(
                    key.getBytes(UTF_8),
                    ByteBuffer.allocate(Long.BYTES).putLong(value).array());
            return CoordinatorResult.of(List.of(record), Int64Value.of(value));
        }

        @Override
        public void replay(long offset, CoordinatorRecord record) {
            values.put(
                    new String(record.key(), UTF_8),
                    ByteBuffer.wrap(record.value()).getLong());
        }

        @Override
        public CoordinatorResult<?> onLoaded(MetadataImage image) {
            return NO_CHANGE;
        }

        @Override
        public CoordinatorResult<?> onMetadata(MetadataImage image) {
            return NO_CHANGE;
        }

        @Override
        public long nextDeadlineNanos() {
            return deadlineNanos;
        }

        void schedule(long atNanos, Runnable action) {
            deadlineNanos = atNanos;
            timer = action;
        }

        @Override
        public CoordinatorResult<?> tick() {
            deadlineNanos = Long.MAX_VALUE;
            timer.run();
            return NO_CHANGE;
        }

        @Override
        public void onUnloaded(FlotillaError reason) {}

        @Override
        public int keyCount() {
            return values.size();
        }
    }
}
