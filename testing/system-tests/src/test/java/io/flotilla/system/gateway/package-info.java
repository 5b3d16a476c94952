/** Publish, Read and Consume, through generated stubs and the HTTP API. */
@NullMarked
package io.flotilla.system.gateway;

import org.jspecify.annotations.NullMarked;
