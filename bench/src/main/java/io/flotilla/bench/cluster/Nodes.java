package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** How the nodes of one system are set up and started. */
public interface Nodes {
    Variant variant();

    /** The server.properties of a combined broker and controller in a cluster of {@code size} nodes. */
    List<String> properties(int node, int size, Path folder, Ports ports);

    /** Formats a node's storage, if the system requires that before the first start. */
    void format(Path folder) throws IOException;

    /** The command that starts a node from the folder's server.properties. */
    List<String> command(Path folder) throws IOException;

    /** A node's client endpoint. */
    String client(int node, Ports ports);
}
