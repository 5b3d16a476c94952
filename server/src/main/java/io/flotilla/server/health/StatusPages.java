package io.flotilla.server.health;

import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.http.Health;
import io.flotilla.server.http.Page;
import io.flotilla.server.metrics.JvmMetrics;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.MetricsPage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/** A node's metrics and health pages, available from before its roles start until after they stop. Thread-safe. */
public final class StatusPages {
    private final MetricsPage metrics = new MetricsPage();
    private final Health health;
    private final Map<String, Supplier<Health.Role>> roles = new ConcurrentSkipListMap<>();

    private volatile boolean stopping;

    public StatusPages(NodeConfig config) {
        this.health = new Health(config.nodeId(), this::roles);
        if (config.broker()) {
            onRoleStarting("broker", "loading and recovering logs");
        }
        if (config.controller()) {
            onRoleStarting("controller", "loading the local metadata log");
        }
        Map<String, String> identity = Map.of("cluster_id", config.clusterId(), "node_id", "" + config.nodeId());
        metrics.add(List.<MetricGroup>of(
                new JvmMetrics(),
                readings -> readings.gauge("node_info", "Identity of this node; always 1.", identity, 1)));
    }

    private void onRoleStarting(String role, String notReadyReason) {
        roles.put(role, () -> new Health.Role(role, notReadyReason, Map.of()));
    }

    /** Replaces the role's startup status with its own health and metrics. */
    public void onRoleStarted(String role, Supplier<Health.Role> status, List<MetricGroup> groups) {
        roles.put(role, status);
        metrics.add(groups);
    }

    public void addMetrics(MetricGroup group) {
        metrics.add(List.of(group));
    }

    /** Makes the node report that it is not ready. */
    public void stopping() {
        stopping = true;
    }

    public boolean isReady() {
        return roles().stream().allMatch(Health.Role::ready);
    }

    /** Blocks while another scrape runs. */
    public String renderMetrics() {
        return metrics.render();
    }

    public List<Health.Role> roles() {
        List<Health.Role> now = new ArrayList<>();
        roles.forEach((name, status) ->
                now.add(stopping ? new Health.Role(name, "this node is shutting down", Map.of()) : status.get()));
        return now;
    }

    private Page.Response caughtUp(CatchUpCheck check) {
        List<String> reasons = roles().stream()
                .filter(role -> !role.ready())
                .map(role -> role.name() + ": " + role.notReadyReason())
                .toList();
        return health.caughtUp(stopping ? reasons : check.causes(reasons));
    }

    public List<Page> all(StopCheck stopCheck, CatchUpCheck catchUpCheck) {
        return List.of(
                new Page("/metrics", () -> new Page.Response(200, MetricsPage.CONTENT_TYPE, metrics.render())),
                new Page("/health/live", health::live),
                new Page("/health/ready", health::ready),
                new Page("/health/caught-up", () -> caughtUp(catchUpCheck)),
                new Page("/health/safe-to-stop", () -> health.safeToStop(stopCheck.causes())));
    }
}
