package io.flotilla.server.backup;

import io.flotilla.proto.internal.v1.SavedSettings;
import io.flotilla.server.config.NodeConfig;

/** The static settings that a checkpoint saves. */
public final class RestoredSettings {
    private RestoredSettings() {}

    public static SavedSettings toSave(NodeConfig config) {
        return SavedSettings.newBuilder().setBrokerId(config.nodeId()).build();
    }
}
