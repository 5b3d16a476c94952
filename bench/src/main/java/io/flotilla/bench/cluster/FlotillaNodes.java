package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Flotilla nodes with both roles. */
public final class FlotillaNodes implements Nodes {
    private static final int CLIENT = 0;
    private static final int INTERNAL = 1;
    private static final int RAFT = 2;
    static final int HTTP = 3;
    private static final String CLUSTER_ID = "0123456789abcdef0123456789abcdef";

    private final Home home;
    private final Variant variant;

    public FlotillaNodes(Home home, Variant variant) {
        this.home = home;
        this.variant = variant;
    }

    @Override
    public Variant variant() {
        return variant;
    }

    @Override
    public List<String> properties(int node, int size, Path folder, Ports ports) {
        return List.of(
                "process.roles=broker,controller",
                "node.id=" + node,
                "cluster.id=" + CLUSTER_ID,
                "listeners=CLIENT://" + ports.endpoint(node, CLIENT) + ",INTERNAL://" + ports.endpoint(node, INTERNAL),
                "controller.quorum.voters=" + each(size, id -> id + "@" + ports.endpoint(id, RAFT)),
                "controller.quorum.bootstrap.servers=" + each(size, id -> ports.endpoint(id, INTERNAL)),
                "http.listener=" + ports.endpoint(node, HTTP),
                "http.api.enable=true",
                "log.dirs=" + folder.resolve("data"));
    }

    private static String each(int size, IntFunction<String> one) {
        return IntStream.rangeClosed(1, size).mapToObj(one).collect(Collectors.joining(","));
    }

    /** A node formats its empty directory on startup. */
    @Override
    public void format(Path folder) {}

    @Override
    public List<String> command(Path folder) throws IOException {
        return home.launcher().command(home, folder);
    }

    @Override
    public String client(int node, Ports ports) {
        return ports.endpoint(node, CLIENT);
    }
}
