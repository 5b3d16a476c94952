/** What a dead letter records about its failure. Knows nothing of a share group's state. */
@NullMarked
package io.flotilla.model.record.share;

import org.jspecify.annotations.NullMarked;
