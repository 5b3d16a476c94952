package io.flotilla.broker.request.api.data;

import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.storage.producer.ActiveProducer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Handles DescribeProducers. Thread-safe; never blocks. */
public record ProducersApi(DataPath path) {
    /** Describes this broker's replica, which may be a follower. Needs READ on the topic. */
    public CompletableFuture<List<ActiveProducer>> describe(String topic, int partition, CallContext caller) {
        return CallbackFuture.of(reply -> {
            try {
                TopicName.validate(topic).ifPresent(defect -> {
                    throw FlotillaError.notApplied(ErrorCode.INVALID_TOPIC_EXCEPTION, defect)
                            .exception();
                });
                path.authorizer().require(caller, AclOperation.READ, Resource.topic(topic));
                path.partitions()
                        .find(new TopicReference(topic, Optional.empty()), partition)
                        .describeProducers(reply);
            } catch (FlotillaException e) {
                reply.onFailure(e.error());
            }
        });
    }
}
