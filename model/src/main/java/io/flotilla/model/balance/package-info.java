/** Plans where replicas and preferred leaders go. Knows nothing of the metadata, or of how a plan is run. */
@NullMarked
package io.flotilla.model.balance;

import org.jspecify.annotations.NullMarked;
