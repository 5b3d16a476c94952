package io.flotilla.kafka.api.metadata;

import io.flotilla.broker.request.api.metadata.IsolationDetector;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import java.util.List;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;

/**
 * Redirects the clients of an isolated broker (R13) by omitting it from the Metadata broker list. An error is not
 * enough, because clients keep refreshing metadata over a working connection. Long after it has lost the controller, it
 * redirects only producers, so that the last running broker still serves reads. One per connection; thread-safe.
 */
public final class StaleMetadataFilter {
    private final KafkaContext context;
    private volatile boolean producer;
    private volatile boolean redirected;

    public StaleMetadataFilter(KafkaContext context) {
        this.context = context;
    }

    public void onProduce() {
        producer = true;
    }

    /** Clients would repeat InitProducerId over this connection, although only another broker may get new ids. */
    public void onNoProducerId() {
        if (context.apis().isolation().isControllerSilent()) {
            redirected = true;
        }
    }

    /**
     * Whether FindCoordinator must not name this broker for the key. The connection then closes, because clients repeat
     * the lookup over a working one. A transactional client counts as a producer.
     */
    boolean redirectsCoordinator(MetadataImage image, String internalTopic, String key) {
        IsolationDetector isolation = context.apis().isolation();
        boolean redirects =
                (producer || isolation.isFailoverWindow() || internalTopic.equals(InternalTopics.TRANSACTION_STATE))
                        && isolation.isIsolatedCoordinator(image, internalTopic, key);
        if (redirects) {
            redirected = true;
        }
        return redirects;
    }

    /** Whether a response has left this broker out. */
    public boolean hasRedirected() {
        return redirected;
    }

    /** If not, {@link #apply} changes nothing. */
    boolean mayRedirect() {
        IsolationDetector isolation = context.apis().isolation();
        return producer ? isolation.isControllerSilent() : isolation.isFailoverWindow();
    }

    /** The broker stays listed if it still leads a partition of the response, or if the response has no topics. */
    MetadataResponseData apply(MetadataResponseData response) {
        IsolationDetector isolation = context.apis().isolation();

        if (response.topics().isEmpty() || !mayRedirect()) {
            return response;
        }
        MetadataImage image = context.image();
        boolean isolated = false;
        boolean leads = false;
        for (MetadataResponseTopic topic : response.topics()) {
            topic.setPartitions(List.copyOf(topic.partitions())); // the handler's list is a view
            for (MetadataResponsePartition partition : topic.partitions()) {
                if (partition.leaderId() != context.brokerId()) {
                    continue;
                }
                if (isolation.isIsolatedLeader(image, topic.name(), partition.partitionIndex())) {
                    // No error code: kafkajs would discard the broker list too, and ask this broker again.
                    partition.setLeaderId(PartitionState.NO_LEADER);
                    isolated = true;
                } else {
                    leads = true;
                }
            }
        }
        if (!leads && response.brokers().size() > 1 && (isolated || isolation.hearsNoNode(image))) {
            response.brokers().removeIf(broker -> broker.nodeId() == context.brokerId());
            response.setControllerId(response.brokers().iterator().next().nodeId());
            redirected = true;
        }
        return response;
    }
}
