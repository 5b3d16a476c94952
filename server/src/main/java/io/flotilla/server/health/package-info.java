/**
 * A node's status pages, and the checks of whether it has caught up and may stop. Only reads the roles' state, and
 * knows nothing of how they start.
 */
@NullMarked
package io.flotilla.server.health;

import org.jspecify.annotations.NullMarked;
