package io.flotilla.broker.request.api.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.ScriptedLog;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class KafkaGroupApiTest {
    private final SimulatedLoop loop = new SimulatedLoop();
    private final GroupCoordinatorService shards = new GroupCoordinatorService(
            new CoordinatorRuntime.Ports(
                    1,
                    List.of(new PartitionLoop(LoopSettings.defaults(), loop)),
                    loop,
                    (partition, epoch) -> new ScriptedLog(),
                    new CoordinatorLocator(InternalTopic.OFFSETS, () -> MetadataImage.EMPTY, (broker, listener) -> "")),
            GroupSettings::defaults,
            List.of(new UniformAssignor()),
            GroupQuota.unlimited(),
            new RecordingTransactionClient());

    @Test
    void classicJoinIsRejectedBelowItsFeatureLevel() {
        assertThat(joinAt(FeatureRange.CLASSIC_GROUPS - 1))
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .withMessageContaining("classic groups need feature level 6, the cluster is at 5");
        assertThat(joinAt(FeatureRange.CLASSIC_GROUPS))
                .as("queued for the coordinator")
                .isNotDone();
    }

    private CompletableFuture<ClassicResponse> joinAt(int featureLevel) {
        var member = new ClassicMember(
                "",
                Optional.empty(),
                new ClassicMember.Client("", ""),
                10_000,
                10_000,
                List.of(new ClassicMember.Protocol("range", ByteString.EMPTY)),
                ByteString.EMPTY);
        return new KafkaGroupApi(shards, () -> 1, () -> featureLevel, new GroupAuthorizer(Authorizer.DISABLED))
                .join("g", new ClassicJoin("consumer", member, "m", true, true), CallContext.internal("test"));
    }
}
