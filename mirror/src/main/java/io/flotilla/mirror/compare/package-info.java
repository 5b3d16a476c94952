/**
 * Compares a description of a mirror's source with one of this cluster, and decides what to change and which
 * differences remain. Pure: knows nothing of how either is read.
 */
@NullMarked
package io.flotilla.mirror.compare;

import org.jspecify.annotations.NullMarked;
