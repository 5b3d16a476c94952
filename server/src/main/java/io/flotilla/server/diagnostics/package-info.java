/**
 * The health of the whole cluster, and the files of a bug report. Each node judges its own state, and the broker that
 * was asked adds the quorum and the metadata. Changes nothing, and knows nothing of how the roles start.
 */
@NullMarked
package io.flotilla.server.diagnostics;

import org.jspecify.annotations.NullMarked;
