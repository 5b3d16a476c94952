/** Key stores, trust stores and login credentials, for clients and nodes. Uses only the JDK. */
@NullMarked
package io.flotilla.client.internal.security;

import org.jspecify.annotations.NullMarked;
