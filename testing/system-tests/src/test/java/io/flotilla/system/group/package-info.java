/** Consumer groups and committed offsets, also while members and coordinators fail. */
@NullMarked
package io.flotilla.system.group;

import org.jspecify.annotations.NullMarked;
