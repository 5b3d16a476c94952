package io.flotilla.broker.request.api.schema;

import io.flotilla.broker.replication.partition.context.SchemaIdChecker;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.payload.SchemaIdScan;
import io.flotilla.model.wire.StatusErrors;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Accepts the ids of the versions of TOPIC-key and TOPIC-value that are not deleted. Thread-safe. */
public record SchemaIdValidator(SubjectIdCache cache) implements SchemaIdChecker {
    private static final CompletableFuture<Optional<BatchDefect>> VALID =
            CompletableFuture.completedFuture(Optional.empty());

    @Override
    public CompletableFuture<Optional<BatchDefect>> check(String topic, SchemaIdScan ids) {
        return check(topic, "key", ids.keys())
                .thenCombine(check(topic, "value", ids.values()), (key, value) -> key.or(() -> value));
    }

    private CompletableFuture<Optional<BatchDefect>> check(
            String topic, String part, SchemaIdScan.@Nullable Field field) {
        if (field == null) {
            return VALID;
        }
        String subject = topic + "-" + part;
        Map<SchemaKey, Integer> used = field.firstRecords();
        if (field.firstWithoutId() >= 0) {
            return rejected("the " + part + " of record " + field.firstWithoutId() + " of the batch has no schema id,"
                    + " which confluent." + part + ".schema.validation requires; write it with a schema registry's"
                    + " serializer, or publish it as " + part + "_json, with a schema of subject '" + subject + "'");
        } else if (used.size() > SchemaIdScan.DISTINCT_MAX) {
            return rejected("the " + part + "s of the batch have more than " + SchemaIdScan.DISTINCT_MAX
                    + " different schema ids; use those of subject '" + subject + "', or send smaller batches");
        } else if (used.isEmpty()) {
            return VALID;
        }
        return cache.idsOf(subject, used.keySet())
                .handle((known, failure) -> failure == null
                        ? firstUnknown(part, subject, used, known)
                        : Optional.of(new BatchDefect(
                                BatchDefect.Kind.UNVERIFIED,
                                "the leader cannot read subject '" + subject + "' to validate the schema ids; retry: "
                                        + StatusErrors.ofFailure(failure).message())));
    }

    private static Optional<BatchDefect> firstUnknown(
            String part, String subject, Map<SchemaKey, Integer> used, Set<SchemaKey> known) {
        for (Map.Entry<SchemaKey, Integer> first : used.entrySet()) {
            if (!known.contains(first.getKey())) {
                return invalid("the " + part + " of record " + first.getValue() + " of the batch has schema id "
                        + first.getKey() + ", which is not a version of subject '" + subject
                        + "'; register the schema under that subject, and check which registry the producer uses");
            }
        }
        return Optional.empty();
    }

    private static CompletableFuture<Optional<BatchDefect>> rejected(String message) {
        return CompletableFuture.completedFuture(invalid(message));
    }

    private static Optional<BatchDefect> invalid(String message) {
        return Optional.of(new BatchDefect(BatchDefect.Kind.BAD_RECORDS, message));
    }
}
