/** Key stores, trust stores and login credentials, for clients and nodes. Must not depend on gRPC. */
@NullMarked
package io.flotilla.client.internal.security;

import org.jspecify.annotations.NullMarked;
