package io.flotilla.kafka.api.admin;

import com.google.common.base.Splitter;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.LiveBroker;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.SupportedApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.AlterConfigsResult;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.ConfigSource;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeConfigsResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.jspecify.annotations.Nullable;

/** Describes and alters the configs of topics, brokers and groups. Each resource succeeds or fails independently. */
public record ConfigsHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    private static final byte TOPIC = 2;
    private static final byte BROKER = 4;
    private static final byte BROKER_LOGGER = 8;
    private static final byte CLIENT_METRICS = 16;
    private static final byte GROUP = 32;

    private static final ApiError NO_CLIENT_METRICS = new ApiError(
            Errors.INVALID_REQUEST,
            "Flotilla does not collect client metrics (KIP-714); use the clients' own metric reporters");

    private static final ApiError LOGGER_OPERATIONS =
            new ApiError(Errors.INVALID_REQUEST, "log levels take only SET and DELETE of IncrementalAlterConfigs");

    /** One resource of a request; a null value deletes its key. */
    private record Alteration(byte type, String name, Map<String, @Nullable String> changes, ApiError error) {}

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case DESCRIBE_CONFIGS -> describe(request.body(DescribeConfigsRequestData.class));
            case LIST_CONFIG_RESOURCES -> list(request.body(ListConfigResourcesRequestData.class));
            case ALTER_CONFIGS -> replace(request.body(AlterConfigsRequestData.class));
            case INCREMENTAL_ALTER_CONFIGS -> alter(request.body(IncrementalAlterConfigsRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private static ConfigResource resource(byte type, String name) {
        return ConfigResource.newBuilder()
                .setName(name)
                .setType(
                        switch (type) {
                            case TOPIC -> ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC;
                            case BROKER -> ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER;
                            case BROKER_LOGGER -> ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER_LOGGER;
                            case GROUP -> ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP;
                            default -> ConfigResourceType.CONFIG_RESOURCE_TYPE_UNSPECIFIED;
                        })
                .build();
    }

    static byte source(ConfigSource source) {
        return (switch (source) {
                    case CONFIG_SOURCE_DYNAMIC_TOPIC -> DescribeConfigsResponse.ConfigSource.TOPIC_CONFIG;
                    case CONFIG_SOURCE_DYNAMIC_GROUP -> DescribeConfigsResponse.ConfigSource.GROUP_CONFIG;
                    case CONFIG_SOURCE_DYNAMIC_BROKER -> DescribeConfigsResponse.ConfigSource.DYNAMIC_BROKER_CONFIG;
                    case CONFIG_SOURCE_DYNAMIC_DEFAULT_BROKER ->
                        DescribeConfigsResponse.ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;
                    case CONFIG_SOURCE_DYNAMIC_BROKER_LOGGER ->
                        DescribeConfigsResponse.ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG;
                    case CONFIG_SOURCE_STATIC_BROKER -> DescribeConfigsResponse.ConfigSource.STATIC_BROKER_CONFIG;
                    default -> DescribeConfigsResponse.ConfigSource.DEFAULT_CONFIG;
                })
                .id();
    }

    /** Version 0 lists only client metrics subscriptions, of which there are none. */
    private CompletionStage<ListConfigResourcesResponseData> list(ListConfigResourcesRequestData body) {
        context.authorizer().require(caller, AclOperation.DESCRIBE_CONFIGS, Resource.CLUSTER);
        if (!List.of(TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP).containsAll(body.resourceTypes())) {
            return CompletableFuture.completedFuture(
                    new ListConfigResourcesResponseData().setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
        }
        return context.currentImage(caller).thenApply(image -> {
            var response = new ListConfigResourcesResponseData();
            Map<Byte, Collection<String>> names = Map.of(
                    GROUP,
                    image.groupConfigs().keySet(),
                    TOPIC,
                    image.topics().byName().keySet(),
                    BROKER,
                    LiveBroker.all(image, context.listener()).stream()
                            .map(broker -> Integer.toString(broker.id()))
                            .toList());
            for (byte type : List.of(GROUP, BROKER_LOGGER, BROKER, TOPIC)) {
                if (request.version() > 0
                        && (body.resourceTypes().isEmpty()
                                || body.resourceTypes().contains(type))) {
                    names.getOrDefault(type == BROKER_LOGGER ? BROKER : type, List.of())
                            .forEach(name -> response.configResources()
                                    .add(new ListConfigResourcesResponseData.ConfigResource()
                                            .setResourceType(type)
                                            .setResourceName(name)));
                }
            }
            return response;
        });
    }

    /** Describes a repeated resource only once, so that a small request cannot cause a huge response. */
    private CompletionStage<DescribeConfigsResponseData> describe(DescribeConfigsRequestData body) {
        Map<Map.Entry<Byte, String>, DescribeConfigsResource> distinct = new LinkedHashMap<>();
        body.resources()
                .forEach(each -> distinct.putIfAbsent(Map.entry(each.resourceType(), each.resourceName()), each));
        List<DescribeConfigsResource> resources = List.copyOf(distinct.values());
        return context.currentImage(caller)
                .thenCompose(image -> context.admin()
                        .describeConfigs(
                                DescribeConfigsRequest.newBuilder()
                                        .setIncludeSynonyms(body.includeSynonyms())
                                        .addAllResources(resources.stream()
                                                .map(each -> resource(each.resourceType(), each.resourceName()))
                                                .toList())
                                        .build(),
                                caller))
                .thenApply(found -> new DescribeConfigsResponseData()
                        .setResults(IntStream.range(0, resources.size())
                                .mapToObj(i ->
                                        described(resources.get(i), found.getResults(i), body.includeDocumentation()))
                                .toList()));
    }

    private DescribeConfigsResponseData.DescribeConfigsResult described(
            DescribeConfigsResource requested, DescribeConfigsResult found, boolean documented) {
        ApiError error =
                forKafka(requested.resourceType(), requested.resourceName(), KafkaErrors.ofEntry(found.getError()));
        var result = new DescribeConfigsResponseData.DescribeConfigsResult()
                .setResourceType(requested.resourceType())
                .setResourceName(requested.resourceName())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
        ConfigResource resource = resource(requested.resourceType(), requested.resourceName());
        List<String> keys = Objects.requireNonNullElse(requested.configurationKeys(), List.of());
        ConfigEntries entries = entries();
        for (ConfigEntry entry :
                entries.of(resource, found.getEntriesList(), context.image().brokerConfigs())) {
            if (keys.isEmpty() || keys.contains(entry.getKey())) {
                result.configs().add(entries.toKafka(resource.getType(), entry, documented));
            }
        }
        return result;
    }

    private ConfigEntries entries() {
        return new ConfigEntries(context.settings().serverKeys());
    }

    /** The error that Kafka gives where the request layer has another. */
    private ApiError forKafka(byte type, String name, ApiError error) {
        if (type == CLIENT_METRICS && error.is(Errors.INVALID_REQUEST)) {
            return NO_CLIENT_METRICS;
        }
        if (type == TOPIC && error.is(Errors.UNKNOWN_TOPIC_OR_PARTITION)) {
            if (name.isEmpty() && request.api() != SupportedApi.DESCRIBE_CONFIGS) {
                return new ApiError(Errors.INVALID_REQUEST, "name a topic; the defaults of topics are broker configs");
            }
            return TopicName.validate(name)
                    .map(defect -> new ApiError(Errors.INVALID_TOPIC_EXCEPTION, defect))
                    .orElse(error);
        }
        return type == BROKER && (error.is(Errors.INVALID_CONFIG) || error.is(Errors.BROKER_ID_NOT_REGISTERED))
                ? new ApiError(Errors.INVALID_REQUEST, error.message())
                : error;
    }

    /** The old AlterConfigs replaces all of a resource's overrides. Omitting a security key does not remove it. */
    private CompletionStage<AlterConfigsResponseData> replace(AlterConfigsRequestData body) {
        return context.currentImage(caller).thenCompose(image -> {
            List<Alteration> alterations = new ArrayList<>();
            for (AlterConfigsRequestData.AlterConfigsResource resource : body.resources()) {
                Map<String, @Nullable String> changes = new TreeMap<>();
                overrides(resource.resourceType(), resource.resourceName(), image).keySet().stream()
                        .filter(key -> !key.equals(TopicConfigKey.DURABILITY.key()))
                        .filter(key -> BrokerConfigKey.named(key)
                                .filter(BrokerConfigKey::isSecurityKey)
                                .isEmpty())
                        .forEach(key -> changes.put(key, null));
                resource.configs().forEach(config -> changes.put(config.name(), config.value()));
                ApiError error = resource.resourceType() == BROKER_LOGGER ? LOGGER_OPERATIONS : ApiError.NONE;
                alterations.add(new Alteration(resource.resourceType(), resource.resourceName(), changes, error));
            }
            return apply(
                            alterations,
                            image,
                            body.validateOnly(),
                            (resource, error) -> new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                    .setResourceType(resource.type())
                                    .setResourceName(resource.name())
                                    .setErrorCode(error.error().code())
                                    .setErrorMessage(error.message()))
                    .thenApply(results -> new AlterConfigsResponseData().setResponses(results));
        });
    }

    private static Map<String, String> overrides(byte type, String name, MetadataImage image) {
        if (type == GROUP) {
            return image.groupOverrides(name);
        } else if (type == TOPIC) {
            return image.topics()
                    .named(name)
                    .<Map<String, String>>map(TopicImage::configs)
                    .orElse(Map.of());
        }
        Integer broker = Ints.tryParse(name);
        if (name.isEmpty()) {
            return image.brokerConfigs().of(BrokerConfigsImage.ALL);
        }
        return broker == null || broker < 0 ? Map.of() : image.brokerConfigs().of(broker);
    }

    private CompletionStage<IncrementalAlterConfigsResponseData> alter(IncrementalAlterConfigsRequestData body) {
        return context.currentImage(caller)
                .thenCompose(image -> apply(
                        body.resources().stream()
                                .map(resource -> alteration(resource, image))
                                .toList(),
                        image,
                        body.validateOnly(),
                        (resource, error) -> new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                .setResourceType(resource.type())
                                .setResourceName(resource.name())
                                .setErrorCode(error.error().code())
                                .setErrorMessage(error.message())))
                .thenApply(results -> new IncrementalAlterConfigsResponseData().setResponses(results));
    }

    private Alteration alteration(
            IncrementalAlterConfigsRequestData.AlterConfigsResource resource, MetadataImage image) {
        Map<String, @Nullable String> changes = new TreeMap<>();
        ApiError error = ApiError.NONE;
        for (IncrementalAlterConfigsRequestData.AlterableConfig config : resource.configs()) {
            OpType operation = OpType.forId(config.configOperation());
            if (operation == null || changes.containsKey(config.name())) {
                error = new ApiError(Errors.INVALID_REQUEST, "a config is repeated, or has an unknown operation");
            } else if (operation == OpType.DELETE) {
                changes.put(config.name(), null);
            } else if (config.value() == null) {
                error = new ApiError(Errors.INVALID_REQUEST, "only DELETE takes no value");
            } else if (operation == OpType.SET) {
                changes.put(config.name(), config.value());
            } else if (resource.resourceType() == BROKER_LOGGER) {
                error = LOGGER_OPERATIONS;
            } else if (resource.resourceType() == CLIENT_METRICS) {
                error = NO_CLIENT_METRICS;
            } else if (entries().type(resource(resource.resourceType(), "").getType(), config.name())
                    == ConfigType.LIST) {
                Map<String, String> overrides = overrides(resource.resourceType(), resource.resourceName(), image);
                String current = TopicConfigKey.named(config.name())
                        .map(key -> key.valueIn(image.topics().defaults().plusAll(overrides)))
                        .or(() -> BrokerConfigKey.named(config.name())
                                .map(key -> overrides.getOrDefault(key.key(), key.defaultValue())))
                        .orElse(overrides.getOrDefault(config.name(), ""));
                changes.put(config.name(), editList(current, operation, config.value()));
            } else {
                error = new ApiError(Errors.INVALID_CONFIG, "APPEND and SUBTRACT need a list, such as cleanup.policy");
            }
        }
        return new Alteration(resource.resourceType(), resource.resourceName(), changes, error);
    }

    private static String editList(String current, OpType operation, String operand) {
        Splitter commas = Splitter.on(',').trimResults().omitEmptyStrings();
        Set<String> items = new LinkedHashSet<>(commas.splitToList(current));
        commas.split(operand).forEach(operation == OpType.APPEND ? items::add : items::remove);
        return String.join(",", items);
    }

    private <R> CompletionStage<List<R>> apply(
            List<Alteration> alterations,
            MetadataImage image,
            boolean validateOnly,
            BiFunction<Alteration, ApiError, R> result) {
        AlterConfigsRequest.Builder alter = AlterConfigsRequest.newBuilder().setValidateOnly(validateOnly);
        var named = HashMultiset.create(Lists.transform(alterations, each -> Map.entry(each.type(), each.name())));
        List<ApiError> refusals = new ArrayList<>();
        for (Alteration alteration : alterations) {
            ApiError error = named.count(Map.entry(alteration.type(), alteration.name())) > 1
                    ? new ApiError(Errors.INVALID_REQUEST, "the request names this resource twice")
                    : alteration.error();
            if (error.isSuccess()) {
                ConfigAlteration changes = forController(alteration, image.featureLevel());
                Optional<FlotillaError> invalid = context.admin().requestError(changes, image, caller);
                if (invalid.isPresent()) {
                    var refusal =
                            new ApiError(Errors.INVALID_CONFIG, invalid.get().message());
                    error = forKafka(alteration.type(), alteration.name(), refusal);
                } else {
                    alter.addAlterations(changes);
                }
            }
            refusals.add(error);
        }
        CompletionStage<List<AlterConfigsResult>> applied = alter.getAlterationsCount() == 0
                ? CompletableFuture.completedFuture(List.of())
                : context.admin().alterConfigs(alter.build(), caller).thenApply(AlterConfigsResponse::getResultsList);
        return applied.thenApply(List::iterator).thenApply(results -> {
            List<R> all = new ArrayList<>();
            for (int i = 0; i < alterations.size(); i++) {
                Alteration each = alterations.get(i);
                all.add(result.apply(
                        each,
                        refusals.get(i).isFailure()
                                ? refusals.get(i)
                                : forKafka(
                                        each.type(),
                                        each.name(),
                                        KafkaErrors.ofEntry(results.next().getError()))));
            }
            return all;
        });
    }

    private ConfigAlteration forController(Alteration alteration, int featureLevel) {
        Map<String, @Nullable String> kept = switch (alteration.type()) {
            case TOPIC ->
                IgnoredConfigs.filterTopic(alteration.name(), alteration.changes(), featureLevel, context::warn);
            case BROKER_LOGGER -> alteration.changes();
            case GROUP -> IgnoredConfigs.filterGroup(alteration.changes(), featureLevel);
            default ->
                IgnoredConfigs.filterBroker(alteration.name(), alteration.changes(), featureLevel, context::warn);
        };
        ConfigAlteration.Builder changes =
                ConfigAlteration.newBuilder().setResource(resource(alteration.type(), alteration.name()));
        kept.forEach((key, value) -> {
            ConfigChange.Builder change = changes.addChangesBuilder().setKey(key);
            if (value != null) {
                change.setValue(value);
            }
        });
        return changes.build();
    }
}
