/** The gRPC adapters of mirrors. Knows nothing of their sources. */
@NullMarked
package io.flotilla.mirror.rpc;

import org.jspecify.annotations.NullMarked;
