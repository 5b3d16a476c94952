package io.flotilla.quorum.command;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.MetadataRecord.FeatureLevelSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TrashRules;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.BootstrapCommand;
import io.flotilla.quorum.command.admin.StoreSettings;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Sets the cluster id, history id, feature level, initial users and settings of a new cluster. */
final class Bootstrap {
    private Bootstrap() {}

    static Decision decide(MetadataImage image, BootstrapCommand command) {
        if (image.bootstrapped()) {
            return image.clusterId().equals(command.getClusterId())
                    ? Decision.nothing()
                    : Decision.reject(
                            ErrorCode.INCONSISTENT_CLUSTER_ID,
                            "the cluster id is " + image.clusterId() + " and cannot be changed to "
                                    + command.getClusterId());
        }
        if (command.getClusterId().isEmpty() || command.getHistoryId().isEmpty()) {
            return Decision.reject(ErrorCode.INVALID_REQUEST, "a cluster needs an id and a history id");
        }
        if (!FeatureRange.CURRENT.contains(command.getFeatureLevel())) {
            return Decision.reject(
                    ErrorCode.INVALID_REQUEST,
                    "feature level " + command.getFeatureLevel() + " is outside the supported range "
                            + FeatureRange.CURRENT.min() + " to " + FeatureRange.CURRENT.max());
        }
        List<MetadataRecord> records = new ArrayList<>(List.of(
                new ClusterIdSet(command.getClusterId(), command.getHistoryId()),
                new FeatureLevelSet(command.getFeatureLevel())));
        if (command.getFeatureLevel() >= FeatureRange.INITIAL_USERS) {
            try {
                command.getCredentialsList().forEach(message -> records.add(SecurityMessages.credential(message)));
            } catch (IllegalArgumentException e) {
                return Decision.reject(ErrorCode.INVALID_REQUEST, "an initial user is invalid: " + e.getMessage());
            }
        }
        if (command.getFeatureLevel() >= FeatureRange.TRASH) {
            records.add(
                    new MetadataRecord.BrokerConfigSet(BrokerConfigsImage.MARKS, TrashRules.MARK, Optional.of("true")));
        }
        Draft draft = new Draft(image);
        draft.add(records);
        StoreSettings.register(draft, command.getStaticConfig(), false);
        return draft.accept();
    }
}
