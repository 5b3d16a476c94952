package io.flotilla.sim.group;

/**
 * One incarnation of a group member.
 *
 * @param host its network host id, distinct from every node's
 * @param life increases with each process on that host
 */
record MemberId(String group, int host, int life) {
    @Override
    public String toString() {
        return group + "-" + host + "-" + life;
    }
}
