/** A node's TLS contexts and token verification, and the wiring of its authenticator and authorizer. */
@NullMarked
package io.flotilla.server.security;

import org.jspecify.annotations.NullMarked;
