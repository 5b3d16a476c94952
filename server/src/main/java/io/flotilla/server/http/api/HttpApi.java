package io.flotilla.server.http.api;

import static io.flotilla.proto.v1.ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP;
import static io.flotilla.proto.v1.ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.time.Clock;
import io.flotilla.server.config.HttpApiConfig;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.RequestTarget;
import io.flotilla.server.http.Route;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes under {@code /v1} and of the schema registry, and the checks that every request to them passes.
 * Thread-safe.
 */
public final class HttpApi {
    private static final String RECORDS = "/v1/topics/{topic}/records";
    private static final String NEWEST = "/v1/topics/{topic}/newest";
    private static final String OLDEST = "/v1/topics/{topic}/oldest";
    private static final String TRANSACTIONS = "/v1/transactions";
    private static final String RECEIVE = "/v1/groups/{group}/receive";
    private static final String RECEIVE_JOBS = "/v1/receive";
    private static final String KEY = "/v1/kv/entry";
    private static final String KEYS = "/v1/kv/entries";
    private static final Set<String> UNDER_QUOTA =
            Set.of(RECORDS, NEWEST, OLDEST, TRANSACTIONS, RECEIVE, RECEIVE_JOBS, KEY, KEYS);

    private final HttpApiConfig config;
    private final boolean broker;
    private final Executor workers;
    private final Clock clock;
    private final OpenExchanges open = new OpenExchanges();
    private volatile @Nullable Backend backend;

    /** The port of the schema registry's own listener; 0 without one. */
    private volatile int registryPort;

    /** @param workers parse and render JSON, so that the event loop stays free for health checks */
    public HttpApi(HttpApiConfig config, boolean broker, Executor workers, Clock clock) {
        this.config = config;
        this.broker = broker;
        this.workers = workers;
        this.clock = clock;
    }

    /** Serves requests until the result is closed, which ends the open ones. Before and after, requests get 503. */
    public AutoCloseable serve(Backend started) {
        backend = started;
        return () -> {
            backend = null;
            open.drain();
        };
    }

    public List<Route> routes() {
        return Stream.of(dataRoutes(), topicRoutes(), groupRoutes(), queueRoutes(), clusterRoutes())
                .flatMap(List::stream)
                .toList();
    }

    private List<Route> dataRoutes() {
        LongRequests longRequests = new LongRequests(config.tailsMax());
        ReadRoute read = new ReadRoute(longRequests);
        return List.of(
                route("POST", RECORDS, List.of("encoding"), PublishRoutes::publish),
                route("GET", RECORDS, ReadRoute.PARAMETERS, read::read),
                route("GET", NEWEST, RangeRoute.NEWEST_PARAMETERS, RangeRoute::newest),
                route("GET", OLDEST, RangeRoute.OLDEST_PARAMETERS, RangeRoute::oldest),
                route("POST", "/v1/topics/{topic}/producer-tokens", List.of(), PublishRoutes::createToken),
                route("POST", TRANSACTIONS, List.of("encoding"), PublishRoutes::transact),
                route("POST", RECEIVE, QueueRoutes.PARAMETERS, call -> QueueRoutes.receive(call, longRequests)),
                route("POST", "/v1/groups/{group}/acknowledge", List.of(), QueueRoutes::acknowledge),
                route("POST", RECEIVE_JOBS, QueueRoutes.PARAMETERS, call -> QueueRoutes.receive(call, longRequests)),
                route("POST", "/v1/acknowledge", List.of(), QueueRoutes::acknowledge),
                route("GET", KEY, List.of("key", "encoding"), KvRoutes::get),
                route("PUT", KEY, List.of("key", "if_revision", "encoding"), KvRoutes::put),
                route("DELETE", KEY, List.of("key", "if_revision"), KvRoutes::delete),
                route("GET", KEYS, KvRoutes.LIST_PARAMETERS, KvRoutes::list),
                route("GET", "/v1/kv/store", List.of(), KvRoutes::describeStore));
    }

    private List<Route> topicRoutes() {
        return List.of(
                route("GET", "/v1/topics", List.of(), DescribeRoutes::topics),
                route("GET", "/v1/topics/{topic}", List.of(), DescribeRoutes::topic),
                route("POST", "/v1/topics", List.of(), AdminRoutes::createTopic),
                route("DELETE", "/v1/topics/{topic}", List.of(), AdminRoutes::deleteTopic),
                route(
                        "GET",
                        "/v1/topics/{topic}/configs",
                        List.of(),
                        call -> DescribeRoutes.configs(call, CONFIG_RESOURCE_TYPE_TOPIC)),
                route(
                        "POST",
                        "/v1/topics/{topic}/configs",
                        List.of(),
                        call -> AdminRoutes.alterConfigs(call, CONFIG_RESOURCE_TYPE_TOPIC)),
                route(
                        "GET",
                        "/v1/groups/{group}/configs",
                        List.of(),
                        call -> DescribeRoutes.configs(call, CONFIG_RESOURCE_TYPE_GROUP)),
                route(
                        "POST",
                        "/v1/groups/{group}/configs",
                        List.of(),
                        call -> AdminRoutes.alterConfigs(call, CONFIG_RESOURCE_TYPE_GROUP)),
                route("POST", "/v1/topics/{topic}/partitions", List.of(), AdminRoutes::addPartitions),
                route("POST", "/v1/topics/{topic}/cost", List.of(), RemovalRoutes::topicCost),
                route("GET", "/v1/topics/{topic}/deletion", List.of(), RemovalRoutes::deletion),
                route("GET", "/v1/trash", List.of("topic"), RemovalRoutes::trash),
                route("GET", "/v1/topics/{topic}/size", List.of(), SizeRoutes::topic),
                route("GET", "/v1/topics/{topic}/consumers", List.of(), TopicConsumersRoute::list),
                route("GET", "/v1/topics/{topic}/explanation", List.of("partition"), DescribeRoutes::explanation),
                route("GET", "/v1/topics/{topic}/offsets", OffsetsRoute.PARAMETERS, OffsetsRoute::list));
    }

    private List<Route> groupRoutes() {
        return List.of(
                route("GET", "/v1/groups", List.of(), GroupRoutes::list),
                route("GET", "/v1/groups/{group}", List.of(), GroupRoutes::describe),
                route("DELETE", "/v1/groups/{group}", List.of(), GroupRoutes::delete),
                route("POST", "/v1/groups/{group}/offsets", List.of(), AdminRoutes::resetOffsets),
                route("GET", "/v1/share-groups", List.of(), GroupRoutes::listShareGroups),
                route("GET", "/v1/share-groups/{group}", List.of(), GroupRoutes::describeShareGroup),
                route("POST", "/v1/share-groups/{group}/redrive", List.of(), GroupRoutes::redrive));
    }

    private List<Route> queueRoutes() {
        return List.of(
                route("GET", "/v1/queues", List.of(), QueueAdminRoutes::list),
                route("POST", "/v1/queues", List.of(), QueueAdminRoutes::create),
                route("GET", "/v1/queues/{queue}", List.of("details"), QueueAdminRoutes::describe),
                route("DELETE", "/v1/queues/{queue}", List.of(), QueueAdminRoutes::delete),
                route("POST", "/v1/queues/{queue}/alter", List.of(), QueueAdminRoutes::alter),
                route("POST", "/v1/queues/{queue}/cost", List.of(), RemovalRoutes::queueCost),
                route("POST", "/v1/queues/{queue}/pause", List.of(), call -> QueueAdminRoutes.setPaused(call, true)),
                route("POST", "/v1/queues/{queue}/resume", List.of(), call -> QueueAdminRoutes.setPaused(call, false)),
                route("POST", "/v1/queues/{queue}/purge", List.of(), QueueAdminRoutes::purge),
                route("POST", "/v1/queues/{queue}/cancel", List.of(), QueueAdminRoutes::cancel),
                route("POST", "/v1/queues/{queue}/redrive-dead-letter", List.of(), QueueAdminRoutes::redriveOne),
                route("POST", "/v1/queues/{queue}/redrive", List.of(), QueueAdminRoutes::redrive));
    }

    private List<Route> clusterRoutes() {
        return List.of(
                route("GET", "/v1/transactional-ids", TransactionRoutes.LIST_PARAMETERS, TransactionRoutes::list),
                route("GET", "/v1/transactional-ids/{id}", List.of(), TransactionRoutes::describe),
                route("POST", "/v1/transactional-ids/{id}/abort", List.of(), TransactionRoutes::abort),
                route("GET", "/v1/cluster/log-dirs", List.of(), DescribeRoutes::logDirs),
                route("GET", "/v1/cluster/health", List.of(), DescribeRoutes::health),
                route("GET", "/v1/cluster/traffic", List.of(), DescribeRoutes::traffic),
                route("GET", "/v1/cluster/topic-sizes", List.of(), SizeRoutes::topics),
                route("GET", "/v1/cluster/reassignments", List.of(), SizeRoutes::reassignments),
                route("GET", "/v1/mirrors", List.of(), DescribeRoutes::mirrors),
                route("GET", "/v1/users", List.of(), DescribeRoutes::users),
                route("GET", "/v1/acls", List.of(), DescribeRoutes::acls),
                route("GET", "/v1/principal", List.of(), DescribeRoutes::principal),
                route("GET", "/v1/cluster", List.of(), DescribeRoutes::cluster),
                route("GET", "/v1/openapi.yaml", List.of(), call -> call.execute(() -> openApi(call))));
    }

    /** The schema registry's REST API, with the paths that Confluent's clients use. */
    public List<Route> registryRoutes() {
        String subject = "/subjects/{subject}";
        String version = subject + "/versions/{version}";
        String id = "/schemas/ids/{id}";
        String page = " offset limit";
        return List.of(
                registry("GET", "/subjects", "subjectPrefix deleted deletedOnly" + page, RegistryRoutes::listSubjects),
                registry("POST", subject, "deleted normalize format", RegistryRoutes::lookUp),
                registry("DELETE", subject, "permanent", RegistryRoutes::deleteSubject),
                registry("GET", subject + "/versions", "deleted deletedOnly" + page, RegistryRoutes::listVersions),
                registry("POST", subject + "/versions", "normalize", RegistryRoutes::register),
                registry("GET", version, "deleted format", RegistryRoutes::version),
                registry("DELETE", version, "permanent", RegistryRoutes::deleteVersion),
                registry("GET", version + "/schema", "deleted format", RegistryRoutes::versionText),
                registry("GET", version + "/referencedby", "deleted" + page, RegistryRoutes::referencedBy),
                registry("GET", "/schemas", "subjectPrefix deleted latestOnly" + page, RegistryRoutes::listSchemas),
                registry("GET", "/schemas/types", "", call -> call.respond(List.of("AVRO", "JSON", "PROTOBUF"))),
                registry("GET", id, "subject format", RegistryRoutes::schema),
                registry("GET", id + "/schema", "subject format", RegistryRoutes::schemaText),
                registry("GET", id + "/subjects", "subject deleted" + page, RegistryRoutes::subjectsOfSchema),
                registry("GET", id + "/versions", "subject deleted" + page, RegistryRoutes::versionsOfSchema),
                registry("GET", "/schemas/guids/{guid}", "format", RegistryRoutes::schema),
                registry("POST", "/compatibility" + subject + "/versions", "verbose", RegistryRoutes::check),
                registry("POST", "/compatibility" + version, "verbose", RegistryRoutes::check),
                registry("GET", "/config", "", RegistrySetting.COMPATIBILITY::get),
                registry("PUT", "/config", "", RegistrySetting.COMPATIBILITY::put),
                registry("DELETE", "/config", "", RegistrySetting.COMPATIBILITY::delete),
                registry("GET", "/config/{subject}", "defaultToGlobal", RegistrySetting.COMPATIBILITY::get),
                registry("PUT", "/config/{subject}", "", RegistrySetting.COMPATIBILITY::put),
                registry("DELETE", "/config/{subject}", "", RegistrySetting.COMPATIBILITY::delete),
                registry("GET", "/mode", "", RegistrySetting.MODE::get),
                registry("PUT", "/mode", "force", RegistrySetting.MODE::put),
                registry("GET", "/mode/{subject}", "defaultToGlobal", RegistrySetting.MODE::get),
                registry("PUT", "/mode/{subject}", "force", RegistrySetting.MODE::put),
                registry("DELETE", "/mode/{subject}", "", RegistrySetting.MODE::delete),
                route("GET", "/v1/metadata/id", List.of(), RegistryRoutes::clusterId),
                route("GET", "/v1/metadata/version", List.of(), RegistryRoutes::serverVersion),
                registry("GET", "/contexts", "", call -> call.respond(List.of("."))));
    }

    /** The routes of the registry's own listener, which serves them whether or not the rest of the API is enabled. */
    public List<Route> registryRoutesAt(int port) {
        registryPort = port;
        Route root = registry("GET", "/", "", call -> call.respond(json -> {})); // health checks ask for it
        return Stream.concat(Stream.of(root), registryRoutes().stream()).toList();
    }

    /**
     * The web console's files. They hold no data, so unlike the API they may be opened by a link from another site, and
     * before a login, for which they have a form. A controller-only node serves them too, and the console shows the
     * API's error.
     */
    public List<Route> consoleRoutes() {
        Route.Handler file = (exchange, target, name) -> {
            Runnable send = () -> {
                if (broker) {
                    requireEnabled();
                }
                exchange.runOn(workers, () -> ConsoleFiles.send(exchange, name));
            };
            if (exchange.loginSchemes().isEmpty()) { // so that no login form is served over plaintext by mistake
                exchange.authenticate(caller -> send.run());
            } else {
                send.run();
            }
        };
        return List.of(new Route("GET", "/", List.of(), file), new Route("GET", "/console/{file}", List.of(), file));
    }

    /** @param parameters separated by spaces */
    private Route registry(String method, String path, String parameters, Consumer<RegistryCall> handler) {
        List<String> known = parameters.isEmpty() ? List.of() : List.of(parameters.split(" ", -1));
        return route(
                method,
                path,
                known,
                target -> target.lenientParameters(known, path),
                call -> handler.accept(new RegistryCall(call)));
    }

    private Route route(String method, String path, List<String> parameters, Consumer<ApiCall> handler) {
        return route(method, path, parameters, target -> target.parameters(parameters), handler);
    }

    private Route route(
            String method,
            String path,
            List<String> parameters,
            Function<RequestTarget, Map<String, String>> parser,
            Consumer<ApiCall> handler) {
        return new Route(
                method,
                path,
                parameters,
                (exchange, target, resource) -> exchange.authenticate(caller -> {
                    open.add(exchange); // before the check, so that a drain misses no request
                    Backend running = check(exchange);
                    CallMemory memory = exchange.admit(running.budget());
                    if (!method.equals("POST") && !method.equals("PUT") && exchange.hasBody()) {
                        throw HttpException.invalid(
                                400,
                                "a " + method + " request takes no body; use query parameters, or POST to publish");
                    }
                    exchange.admit(caller);
                    applyQuota(exchange, caller, QuotaKey.Type.REQUEST_PERCENTAGE);
                    if (UNDER_QUOTA.contains(path)) {
                        applyQuota(
                                exchange,
                                caller,
                                method.equals("GET") || path.equals(RECEIVE) || path.equals(RECEIVE_JOBS)
                                        ? QuotaKey.Type.CONSUMER_BYTE_RATE
                                        : QuotaKey.Type.PRODUCER_BYTE_RATE);
                    }
                    var call = new ApiCall(
                            exchange, resource, parser.apply(target), caller, memory, running, workers, clock);
                    exchange.security().quotas().runTimed(caller, () -> handler.accept(call));
                }));
    }

    /** A client that is over its quota gets 429; an event stream is slowed. */
    private static void applyQuota(Exchange exchange, CallContext caller, QuotaKey.Type type) {
        ClientQuotas quotas = exchange.security().quotas();
        long delayMs = TimeUnit.NANOSECONDS.toMillis(quotas.delayNanos(caller, type));
        if (delayMs > 0) {
            throw new HttpException(FlotillaError.notApplied(
                            ErrorCode.THROTTLING_QUOTA_EXCEEDED,
                            "this client is over its " + type.key() + "; retry in " + delayMs + " ms")
                    .withRetryAfterMs(delayMs));
        }
        if (type == QuotaKey.Type.CONSUMER_BYTE_RATE) {
            exchange.meter(bytes -> quotas.record(caller, type, bytes));
        }
    }

    private Backend check(Exchange exchange) {
        if (!broker) {
            throw HttpException.invalid(421, "this node is only a controller; use the HTTP port of a broker");
        }
        boolean registryOnly = exchange.localPort() == registryPort;
        if (!registryOnly) {
            requireEnabled();
        }
        if (!registryOnly || !OriginPolicy.isProgramUsingAlias(exchange.headers())) {
            OriginPolicy.check(exchange.headers(), exchange.localAddress(), config.hosts());
        }
        Backend running = backend;
        if (running == null) {
            throw new HttpException(
                    503,
                    ErrorCode.LEADER_NOT_AVAILABLE,
                    "this broker is starting or stopping; retry, or use another broker");
        }
        return running;
    }

    private void requireEnabled() {
        if (!config.enabled()) {
            throw new HttpException(
                    403,
                    ErrorCode.POLICY_VIOLATION,
                    "the HTTP API is disabled; set http.api.enable=true in server.properties and restart the node");
        }
    }

    private static void openApi(ApiCall call) {
        try (InputStream file = Objects.requireNonNull(HttpApi.class.getResourceAsStream("/openapi.yaml"))) {
            call.exchange().respond(200, "application/yaml", Map.of(), ByteString.readFrom(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
