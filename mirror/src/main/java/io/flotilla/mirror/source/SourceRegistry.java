package io.flotilla.mirror.source;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Enums;
import com.google.common.collect.Streams;
import com.google.common.net.PercentEscaper;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Reads a source's schema registry, with only those calls of Confluent's REST API that Karapace and Redpanda have too.
 * Blocks, and throws a FlotillaException. Thread-safe; needs no closing.
 */
public final class SourceRegistry {
    private static final PercentEscaper ESCAPER = new PercentEscaper("-_.", false);

    /**
     * @param hasRules whether it has a rule set, without which its records may be misread
     * @param hasTags whether its metadata has more than properties
     */
    public record Version(SchemaVersion version, boolean hasRules, boolean hasTags) {}

    private final RegistryClient client;

    public SourceRegistry(String url, Credentials credentials, MemoryPool memory, Task task, Executor threads) {
        this.client = new RegistryClient(url, credentials, memory, task, threads);
    }

    /** Includes the soft-deleted ones. */
    public SortedSet<String> subjects() {
        String path = "/subjects?deleted=true";
        JsonNode names = client.get(path).orElseThrow(() -> client.invalid(path, "status 404; check the URL"));
        return list(path, names, name -> name.isTextual() && !name.asText().isEmpty(), JsonNode::asText);
    }

    /** Empty if there is no such subject. */
    public SortedSet<Integer> versions(String subject, boolean includeDeleted) {
        String path = "/subjects/" + ESCAPER.escape(subject) + "/versions" + (includeDeleted ? "?deleted=true" : "");
        return client.get(path)
                .map(numbers -> list(path, numbers, SourceRegistry::isPositive, JsonNode::asInt))
                .orElseGet(TreeSet::new);
    }

    /** Does not tell whether the version is soft-deleted, which not every registry reports. */
    public Version version(String subject, int number) {
        String path = "/subjects/" + ESCAPER.escape(subject) + "/versions/" + number + "?deleted=true";
        JsonNode body = client.get(path).orElseThrow(() -> client.invalid(path, "the version is not found"));
        SchemaType type = Enums.getIfPresent(
                        SchemaType.class,
                        "SCHEMA_TYPE_" + body.path("schemaType").asText("AVRO"))
                .orNull();
        if (type == null
                || !isPositive(body.path("id"))
                || body.path("version").asInt() != number
                || !body.path("schema").isTextual()) {
            throw client.invalid(path, "the response lacks the version, its id, its schema or a known schemaType");
        }
        var version = SchemaVersion.newBuilder()
                .setSubject(subject)
                .setVersion(number)
                .setId(body.path("id").asInt())
                .setGuid(body.path("guid").asText(""));
        version.getSchemaBuilder().setType(type).setText(body.path("schema").asText());
        for (JsonNode reference : body.path("references")) {
            version.getSchemaBuilder()
                    .addReferencesBuilder()
                    .setName(reference.path("name").asText())
                    .setSubject(reference.path("subject").asText())
                    .setVersion(reference.path("version").asInt());
        }
        JsonNode metadata = body.path("metadata");
        metadata.path("properties")
                .properties()
                .forEach(property -> version.getSchemaBuilder()
                        .getMetadataBuilder()
                        .putProperties(property.getKey(), property.getValue().asText()));
        boolean hasTags =
                !metadata.path("tags").isEmpty() || !metadata.path("sensitive").isEmpty();
        return new Version(version.build(), hasContent(body.path("ruleSet")), hasTags);
    }

    /** The subject's own level, if it has one. The subject without a name has the registry's default. */
    public Compatibility compatibility(String subject) {
        String path = subject.isEmpty() ? "/config" : "/config/" + ESCAPER.escape(subject);
        Optional<JsonNode> level =
                client.get(path).map(body -> body.path("compatibilityLevel")).filter(JsonNode::isTextual);
        if (level.isEmpty()) {
            return Compatibility.COMPATIBILITY_UNSPECIFIED;
        }
        return Enums.getIfPresent(
                        Compatibility.class, "COMPATIBILITY_" + level.get().asText())
                .toJavaUtil()
                .orElseThrow(() -> client.invalid(path, "the compatibility level is unknown"));
    }

    private <T extends Comparable<T>> SortedSet<T> list(
            String path, JsonNode array, Predicate<JsonNode> valid, Function<JsonNode, T> value) {
        if (!array.isArray() || !Streams.stream(array).allMatch(valid)) {
            throw client.invalid(path, "the response is not a registry's list; check the URL");
        }
        SortedSet<T> values = new TreeSet<>();
        array.forEach(element -> values.add(value.apply(element)));
        return values;
    }

    private static boolean isPositive(JsonNode number) {
        return number.isInt() && number.asInt() > 0;
    }

    private static boolean hasContent(JsonNode object) {
        return Streams.stream(object).anyMatch(field -> !field.isEmpty());
    }
}
