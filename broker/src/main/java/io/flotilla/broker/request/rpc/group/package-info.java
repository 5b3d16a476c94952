/** The gRPC adapters for consumer groups. Must not know group state. */
@NullMarked
package io.flotilla.broker.request.rpc.group;

import org.jspecify.annotations.NullMarked;
