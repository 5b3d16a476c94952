/**
 * The building blocks of every command: the draft that collects a decision's records, and the rules for a partition's
 * next state (elections, ISR, ELR, reassignment). Knows no individual command.
 */
@NullMarked
package io.flotilla.quorum.command.decision;

import org.jspecify.annotations.NullMarked;
