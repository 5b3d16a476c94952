package io.flotilla.bench.cluster;

/** The ports of a cluster: ten per node, starting at {@code base}. */
public record Ports(int base) {
    private static final int PER_NODE = 10;

    /** The i-th port of a node; nodes count from 1. */
    int of(int node, int i) {
        return base + PER_NODE * (node - 1) + i;
    }

    /** The last port of a cluster of {@code size} nodes. */
    int last(int size) {
        return of(size, PER_NODE - 1);
    }

    /** "127.0.0.1:port" of a node's i-th port. */
    String endpoint(int node, int i) {
        return "127.0.0.1:" + of(node, i);
    }
}
