/** Controller failover and changes to the metadata quorum. */
@NullMarked
package io.flotilla.system.quorum;

import org.jspecify.annotations.NullMarked;
