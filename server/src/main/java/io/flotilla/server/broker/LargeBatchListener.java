package io.flotilla.server.broker;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;

/** Raises the size limit of requests once any config allows batches above 16 MiB. Confined to the metadata loop. */
final class LargeBatchListener implements MetadataListener {
    private final MemoryBudget budget;
    private boolean configured;

    LargeBatchListener(MemoryBudget budget) {
        this.budget = budget;
    }

    @Override
    public void onChange(MetadataChange change) {
        MetadataImage image = change.after();
        if (change.delta().isEmpty()) {
            image.topics().byName().values().forEach(topic -> topic.configs().forEach(this::onConfig));
        } else {
            for (MetadataRecord record : change.delta().get().records()) {
                if (record instanceof MetadataRecord.TopicConfigSet set) {
                    set.value().ifPresent(value -> onConfig(set.key(), value));
                }
            }
        }
        image.brokerConfigs().byBroker().values().forEach(layer -> layer.forEach(this::onConfig));
        if (configured) {
            budget.allowBatchesOf(image.batchBytesMax());
        }
    }

    private void onConfig(String key, String value) {
        configured |= TopicConfigKey.allowsLargeBatches(key, value);
    }
}
