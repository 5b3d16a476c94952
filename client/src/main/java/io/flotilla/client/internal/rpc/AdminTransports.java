package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.routing.WatchTransport;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * How an admin client reaches the cluster.
 *
 * @param watch is given the client's loop
 */
public record AdminTransports(BrokerChannels channels, Function<Executor, WatchTransport> watch) {}
