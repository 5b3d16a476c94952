package io.flotilla.sim.fault;

/** Adds or removes a user with an ACL and a quota, to cover them in metadata snapshots, replay and the feed. */
final class ChangedUser implements Fault {
    private static final int USERS = 3;

    @Override
    public String kind() {
        return "user-changed";
    }

    @Override
    public boolean inject(FaultContext context) {
        context.operator()
                .setUser(
                        "user-" + context.random().nextInt(USERS),
                        context.random().nextInt(3) > 0);
        return true;
    }
}
