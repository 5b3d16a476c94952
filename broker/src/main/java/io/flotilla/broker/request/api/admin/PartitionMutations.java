package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.request.api.AuthorizedItems;
import io.flotilla.broker.request.security.MutationQuota;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.NewPartitions;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.TopicToDelete;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * The entries of a request that creates or deletes partitions, each with the result of its checks and of the caller's
 * quota. An entry counts before the controller sees it, and is refunded if it fails.
 */
final class PartitionMutations<Q> {
    private final MutationQuota quota;
    private final AuthorizedItems<Q> items;

    /** The partitions that were counted for each entry. */
    private final int[] counted;

    private int checked;
    private Optional<FlotillaError> refusal = Optional.empty();

    PartitionMutations(
            List<Q> entries,
            Function<Q, Optional<FlotillaError>> check,
            MutationQuota quota,
            ToIntFunction<Q> partitions) {
        this.quota = quota;
        this.counted = new int[entries.size()];
        this.items = new AuthorizedItems<>(entries, entry -> {
            int index = checked++;
            return check.apply(entry).or(() -> admit(index, quota.isUnlimited() ? 0 : partitions.applyAsInt(entry)));
        });
    }

    private Optional<FlotillaError> admit(int index, int partitions) {
        Optional<FlotillaError> error = refusal.or(() -> quota.admit(partitions));
        if (error.isEmpty()) {
            counted[index] = partitions;
        } else if (quota.refusesWholeRequest()) {
            refusal = error;
        }
        return error;
    }

    /** See {@link AuthorizedItems#run}. */
    <T> CompletableFuture<T> run(T empty, Function<List<Q>, ? extends CompletionStage<T>> action) {
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(refusal.get().exception());
        }
        CompletableFuture<T> result = items.run(empty, action);
        var unused = result.whenComplete((response, failure) -> {
            if (failure != null
                    && StatusErrors.unwrap(failure) instanceof FlotillaException known
                    && known.error().outcome() == Outcome.NOT_APPLIED) {
                for (int partitions : counted) {
                    quota.refund(partitions);
                }
            }
        });
        return result;
    }

    /** See {@link AuthorizedItems#merge}. */
    <R> List<R> merge(List<R> results, Predicate<R> failed, BiFunction<Q, FlotillaError, R> denied) {
        List<R> all = items.merge(results, denied);
        for (int i = 0; i < Math.min(counted.length, all.size()); i++) {
            if (failed.test(all.get(i))) {
                quota.refund(counted[i]);
            }
        }
        return all;
    }

    static int created(NewTopic topic, MetadataImage image) {
        if (image.topics().named(topic.getName()).isPresent()) {
            return 0;
        }
        int requested = Math.max(topic.getPartitions(), topic.getAssignmentsCount());
        if (requested > TopicImage.PARTITIONS_MAX) {
            return 0; // Until its refund, such a count would stop the quota's other clients for days.
        }
        return requested > 0
                ? requested
                : Integer.parseInt(ClusterSettings.value(image, BrokerConfigKey.NUM_PARTITIONS));
    }

    static int added(NewPartitions request, MetadataImage image) {
        int existing = size(image.topics().named(request.getTopic()));
        return existing == 0 || request.getCount() < existing || request.getCount() > TopicImage.PARTITIONS_MAX
                ? 0
                : request.getCount() - existing;
    }

    static int deleted(TopicToDelete topic, MetadataImage image) {
        return size(
                topic.getId().size() == 2 * Long.BYTES
                        ? image.topics().withId(Ids.topic(topic.getId()))
                        : image.topics().named(topic.getName()));
    }

    private static int size(Optional<TopicImage> topic) {
        return topic.map(found -> found.partitions().size()).orElse(0);
    }
}
