/** The client side of the key-value store: validation, ACLs and retries. Must not know gRPC. */
@NullMarked
package io.flotilla.gateway.kv;

import org.jspecify.annotations.NullMarked;
