/** Cluster descriptions and metadata watches. Must not know the transport. */
@NullMarked
package io.flotilla.broker.request.api.metadata;

import org.jspecify.annotations.NullMarked;
