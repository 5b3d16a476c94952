/** The cluster scripts on several hosts, over ssh. */
@NullMarked
package io.flotilla.system.hosts;

import org.jspecify.annotations.NullMarked;
