/**
 * The internal listener's replica services: fetch streams, digests, log directories and failure probes. Must not know
 * client requests.
 */
@NullMarked
package io.flotilla.broker.request.rpc.replication;

import org.jspecify.annotations.NullMarked;
