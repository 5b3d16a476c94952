package io.flotilla.server.http;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's route table: the status pages, the console, the API under {@code /v1}, and the schema registry. Immutable.
 */
public final class Router {
    private static final Logger LOG = LoggerFactory.getLogger(Router.class);

    private static final String HEALTH_PATHS = "/health/";

    private final List<Route> routes;
    private final boolean hasPages;

    /**
     * @param pageThreads each is held until its page is sent, which bounds the memory that pages take
     * @param healthThreads the same for health checks, so that slow scrapes cannot fail a liveness probe
     */
    public Router(List<Page> pages, Executor pageThreads, Executor healthThreads, List<Route> api) {
        this.routes = Stream.concat(pages.stream().map(page -> route(page, pageThreads, healthThreads)), api.stream())
                .toList();
        this.hasPages = true;
    }

    /** For the schema registry's own listener, which has no status pages. */
    public Router(List<Route> registry) {
        this.routes = registry;
        this.hasPages = false;
    }

    boolean hasPages() {
        return hasPages;
    }

    String summary() {
        return hasPages ? paths(false) : "the schema registry";
    }

    public List<Route> routes() {
        return routes;
    }

    private static Route route(Page page, Executor pageThreads, Executor healthThreads) {
        return new Route("GET", page.path(), List.of(), (exchange, target, resource) -> {
            if (page.path().startsWith(HEALTH_PATHS)) {
                serve(page, exchange, healthThreads);
                return;
            }
            exchange.authenticate(
                    caller -> { // metrics name topics and groups
                        exchange.security().authorizer().require(caller, AclOperation.DESCRIBE, Resource.CLUSTER);
                        serve(page, exchange, pageThreads);
                    });
        });
    }

    private static void serve(Page page, Exchange exchange, Executor threads) {
        exchange.setPageDeadline(ms -> respondWithText(
                exchange,
                503,
                page.path() + " was not rendered within " + ms
                        + " ms: the node is overloaded, or other clients read this page too slowly; retry"));
        exchange.runOn(threads, () -> {
            render(page, exchange);
            exchange.awaitFinished();
        });
    }

    private static void render(Page page, Exchange exchange) {
        try {
            Page.Response content = page.content().get();
            exchange.respond(
                    content.status(), content.contentType(), Map.of(), ByteString.copyFromUtf8(content.body()));
        } catch (RuntimeException e) {
            LOG.error("the HTTP listener failed to render {}, which is a bug", page.path(), e);
            respondWithText(exchange, 500, "internal error; see the node's log");
        }
    }

    void dispatch(Exchange exchange) {
        List<String> codings = exchange.headers().getAll("Transfer-Encoding");
        if (!codings.isEmpty() && !String.join(",", codings).equalsIgnoreCase("chunked")) {
            throw HttpException.invalid(501, "the only supported Transfer-Encoding is chunked");
        }
        RequestTarget target = new RequestTarget(exchange.uri());
        String method = exchange.method().equals("HEAD") ? "GET" : exchange.method();
        Set<String> allowed = new TreeSet<>();
        boolean registry = RegistryException.appliesTo(target.path);
        // Not for PUT and DELETE, where /config/ is more likely to lack its subject than to mean the defaults.
        boolean trailingSlash =
                registry && target.path.endsWith("/") && (method.equals("GET") || method.equals("POST"));
        List<String> segments = target.segments.subList(0, target.segments.size() - (trailingSlash ? 1 : 0));
        for (Route route : routes) {
            Optional<String> resource = route.match(segments);
            if (resource.isPresent() && route.method().equals(method)) {
                route.handler().handle(exchange, target, resource.get());
                return;
            } else if (resource.isPresent()) {
                allowed.add(route.method().equals("GET") ? "GET, HEAD" : route.method());
            }
        }
        if (registry) {
            rejectRegistryRequest(exchange, target.path, String.join(", ", allowed));
        } else if (!hasPages) {
            respondWithText(exchange, 404, "not found; this port serves only the schema registry, such as /subjects");
        } else if (isApi(target.path)) {
            rejectApiRequest(exchange, target.path, String.join(", ", allowed));
        } else if (method.equals("GET")) {
            respondWithText(exchange, 404, "not found; available paths: " + paths(false));
        } else {
            respondWithText(exchange, 405, "only GET and HEAD are supported");
        }
    }

    private void rejectApiRequest(Exchange exchange, String path, String allowed) {
        if (allowed.isEmpty()) {
            throw HttpException.invalid(404, "no route for " + HttpException.quote(path) + "; use " + paths(true));
        }
        FlotillaError error = FlotillaError.notApplied(
                ErrorCode.INVALID_REQUEST,
                "method " + HttpException.quote(exchange.method()) + " is not supported here; use " + allowed);
        exchange.respond(405, Json.CONTENT_TYPE, Map.of("Allow", allowed), Json.error(error));
    }

    private static void rejectRegistryRequest(Exchange exchange, String path, String allowed) {
        if (allowed.isEmpty()) {
            throw new RegistryException(
                    404,
                    "no route for " + HttpException.quote(path) + "; /v1/openapi.yaml lists the routes. Contexts,"
                            + " associations, tags and look-ups by metadata are not supported");
        }
        String message = "method " + HttpException.quote(exchange.method()) + " is not supported here; use " + allowed;
        exchange.respond(
                405,
                RegistryException.contentType(exchange),
                Map.of("Allow", allowed),
                RegistryException.body(405, message));
    }

    /** The paths of the API, or of the status pages. */
    private String paths(boolean api) {
        return routes.stream()
                .map(Route::path)
                .filter(path -> api ? isApi(path) : !isApi(path) && !path.contains("{"))
                .filter(path -> !RegistryException.appliesTo(path))
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
    }

    private static boolean isApi(String path) {
        return (path + "/").startsWith("/v1/");
    }

    private static void respondWithText(Exchange exchange, int status, String text) {
        exchange.respond(status, "text/plain; charset=utf-8", Map.of(), ByteString.copyFromUtf8(text + "\n"));
    }
}
