/**
 * Handles the requests with which a client finds brokers, leaders and coordinators. Knows no other handler, and must
 * not use Netty.
 */
@NullMarked
package io.flotilla.kafka.api.metadata;

import org.jspecify.annotations.NullMarked;
