package io.flotilla.sim.run;

import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.node.Environment;

/** The service through which the tests provide the {@link MirrorLoad}. */
public interface MirrorFactory {
    MirrorLoad create(ClientContext context, ClusterView cluster, Environment env, Operator operator);
}
