/** TLS, authentication, ACLs and quotas in every protocol. */
@NullMarked
package io.flotilla.system.security;

import org.jspecify.annotations.NullMarked;
