package io.flotilla.bench.failover;

import io.flotilla.bench.cluster.Cluster;
import java.io.IOException;

/** A fault injected into a node. */
public enum Fault {
    KILL {
        @Override
        void inject(Cluster cluster, int node) {
            cluster.kill(node);
        }
    },
    FREEZE {
        @Override
        void inject(Cluster cluster, int node) throws IOException {
            cluster.freeze(node);
        }
    };

    /** Returns once the fault has taken effect. */
    abstract void inject(Cluster cluster, int node) throws IOException;
}
