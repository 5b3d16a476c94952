/** Administers queues through the topic, config and share group APIs. Must not depend on gRPC. */
@NullMarked
package io.flotilla.gateway.queue.admin;

import org.jspecify.annotations.NullMarked;
