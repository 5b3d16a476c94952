package io.flotilla.quorum.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.PartitionReassignment;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which commands are deferred while the metadata disk is low on space. */
class DeferrableCommandsTest {
    private static final ConfigChange SET =
            ConfigChange.newBuilder().setKey("max.message.bytes").setValue("1").build();
    private static final ConfigChange DELETED =
            ConfigChange.newBuilder().setKey("retention.bytes").build();

    @Test
    void remediesForAFullDiskCannotWait() {
        assertThat(DeferrableCommands.canWait(
                        configs(SET.toBuilder().setKey("retention.ms").build())))
                .isFalse();
        assertThat(DeferrableCommands.canWait(moves(List.of(4)))).isFalse();
        assertThat(DeferrableCommands.canWait(moves(List.of(), List.of()))).isFalse();
    }

    @Test
    void settingAConfigCanWaitButDeletingItCannot() {
        assertThat(DeferrableCommands.canWait(configs(DELETED, SET))).isTrue();
        assertThat(DeferrableCommands.canWait(configs(DELETED))).isFalse();
    }

    @SafeVarargs
    private static Command moves(List<Integer>... targets) {
        AlterPartitionReassignmentsRequest.Builder request = AlterPartitionReassignmentsRequest.newBuilder();
        for (List<Integer> target : targets) {
            request.addReassignments(
                    PartitionReassignment.newBuilder().setTopic("orders").addAllTarget(target));
        }
        return command(AdministrativeOperation.newBuilder().setAlterPartitionReassignments(request));
    }

    private static Command configs(ConfigChange... changes) {
        return command(AdministrativeOperation.newBuilder()
                .setAlterConfigs(AlterConfigsRequest.newBuilder()
                        .addAlterations(ConfigAlteration.newBuilder().addAllChanges(List.of(changes)))));
    }

    private static Command command(AdministrativeOperation.Builder operation) {
        return Command.newBuilder().setAdminister(operation).build();
    }
}
