package io.flotilla.model.wire;

import io.flotilla.model.image.StaticConfig;
import io.flotilla.proto.internal.v1.StaticConfigReport;

/** Converts a node's static config to and from its message. */
public final class StaticConfigMessages {
    private StaticConfigMessages() {}

    public static StaticConfigReport toMessage(StaticConfig config, boolean initialVoter) {
        return StaticConfigReport.newBuilder()
                .setNodeId(config.nodeId())
                .setBroker(config.broker())
                .setController(config.controller())
                .setInitialVoter(initialVoter)
                .putAllValues(config.values())
                .build();
    }

    public static StaticConfig config(StaticConfigReport message) {
        return new StaticConfig(
                message.getNodeId(), message.getBroker(), message.getController(), message.getValuesMap());
    }
}
