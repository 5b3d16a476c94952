package io.flotilla.bench.failover;

import io.flotilla.bench.cluster.Cluster;
import java.io.IOException;

/** A fault injected into a node, and its recovery. */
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

        @Override
        void recover(Cluster cluster, int node) throws IOException {
            cluster.thaw(node);
        }
    };

    /** Returns once the fault has taken effect. */
    abstract void inject(Cluster cluster, int node) throws IOException;

    void recover(Cluster cluster, int node) throws IOException {
        cluster.start(node);
    }
}
