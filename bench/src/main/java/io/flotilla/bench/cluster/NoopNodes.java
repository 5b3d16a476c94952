package io.flotilla.bench.cluster;

import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.rpc.NoopServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** One {@link NoopServer}, with the JVM flags of a broker. */
public record NoopNodes(Home home, String endpoint) implements Nodes {
    public NoopNodes(Home home, Ports ports) {
        this(home, ports.endpoint(1, 0));
    }

    @Override
    public Variant variant() {
        return Variant.NOOP;
    }

    @Override
    public List<String> properties(int node, int size, Path folder, Ports ports) {
        return List.of();
    }

    @Override
    public void format(Path folder) {}

    @Override
    public List<String> command(Path folder) throws IOException {
        return home.launcher()
                .command(
                        home,
                        folder,
                        "-cp",
                        home.driverClassPath(LoadClients.FLOTILLA),
                        NoopServer.class.getName(),
                        endpoint);
    }

    @Override
    public String client(int node, Ports ports) {
        return endpoint;
    }
}
