/**
 * The client's cluster metadata and the watch that updates it. Pure: driven with the time as an argument. Must not
 * depend on gRPC or generated messages.
 */
@NullMarked
package io.flotilla.client.internal.routing;

import org.jspecify.annotations.NullMarked;
