/** The format of tiered objects. Must not know partitions or manifests. */
@NullMarked
package io.flotilla.broker.remote.format;

import org.jspecify.annotations.NullMarked;
