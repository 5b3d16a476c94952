/** ACLs, credentials and quotas as the metadata holds them. Knows no protocol and takes no decision on a request. */
@NullMarked
package io.flotilla.model.security;

import org.jspecify.annotations.NullMarked;
