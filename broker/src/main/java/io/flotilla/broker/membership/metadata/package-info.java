/**
 * Follows the controller's metadata feed and publishes each change to listeners. Must not know how the controller
 * decides or how records are stored; only its Grpc classes know the transport.
 */
@NullMarked
package io.flotilla.broker.membership.metadata;

import org.jspecify.annotations.NullMarked;
