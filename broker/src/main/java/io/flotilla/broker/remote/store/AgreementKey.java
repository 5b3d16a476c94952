package io.flotilla.broker.remote.store;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A broker's state in the {@link StoreAgreement}. It is the name of an empty object, so one listing reads all brokers.
 *
 * @param version rises after the broker has uploaded something
 * @param members a hash of the ids and epochs of the brokers in service
 * @param confirmed whether the broker has found all these members in its store
 * @param nonce keeps a delayed put or delete from affecting a later key
 */
record AgreementKey(int brokerId, long version, long members, boolean confirmed, long nonce) {
    private static final Pattern NAME =
            Pattern.compile(".*/(\\d{1,10})-(\\d{1,18})-([0-9a-f]{16})-(joined|confirmed)-([0-9a-f]{16})");

    /** Empty if no broker wrote it. */
    static Optional<AgreementKey> parse(String key) {
        Matcher parts = NAME.matcher(key);
        return !parts.matches() || Long.parseLong(parts.group(1)) > Integer.MAX_VALUE
                ? Optional.empty()
                : Optional.of(new AgreementKey(
                        Integer.parseInt(parts.group(1)),
                        Long.parseLong(parts.group(2)),
                        Long.parseUnsignedLong(parts.group(3), 16),
                        parts.group(4).equals("confirmed"),
                        Long.parseUnsignedLong(parts.group(5), 16)));
    }

    String in(ObjectKeys keys) {
        String state = confirmed ? "confirmed" : "joined";
        return keys.agreement()
                + String.format(Locale.ROOT, "%d-%d-%016x-%s-%016x", brokerId, version, members, state, nonce);
    }
}
