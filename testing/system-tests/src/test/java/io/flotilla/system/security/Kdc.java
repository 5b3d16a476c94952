package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** The MIT KDC that scripts/test.sh unpacks, on loopback, with all its files in one folder. Closing it kills it. */
final class Kdc implements AutoCloseable {
    static final String REALM = "FLOTILLA.TEST";

    private static final Path HOME = Repository.ROOT.resolve("target/kdc").toAbsolutePath();
    private static final String CONFIG = """
            [libdefaults]
            default_realm = REALM
            dns_lookup_kdc = false
            dns_lookup_realm = false
            dns_uri_lookup = false
            dns_canonicalize_hostname = false
            rdns = false
            qualify_shortname = ""
            udp_preference_limit = 1
            [realms]
            REALM = {
              kdc = ADDRESS
              kdc_listen = ""
              kdc_tcp_listen = ADDRESS
              database_name = FOLDER/principals
              key_stash_file = FOLDER/stash
            }
            [dbmodules]
            db_module_dir = MODULES
            [logging]
            default = STDERR
            """;

    private final Path folder;
    private final ClientProcess process;

    Kdc(Path folder) throws Exception {
        assumeTrue(Files.isDirectory(HOME) || System.getenv("CI") != null, "scripts/test.sh --all fetches it");
        this.folder = folder;
        String modules = run("ls -d " + HOME + "/usr/lib/*/krb5/plugins/kdb").strip();
        Files.writeString(
                config(),
                CONFIG.replace("REALM", REALM)
                        .replace("ADDRESS", "127.0.0.1:" + FreePorts.take(1).get(0))
                        .replace("FOLDER", folder.toString())
                        .replace("MODULES", modules));
        run(HOME + "/usr/sbin/kdb5_util create -s -P test");
        process = start("none", HOME + "/usr/sbin/krb5kdc -n");
    }

    void awaitReady() {
        Await.untilNoneMissing(
                ClientProcess.TIMEOUT,
                () -> process.errors().contains("commencing operation") ? "" : process.toString());
    }

    Path config() {
        return folder.resolve("krb5.conf");
    }

    Path keytab(String principal) {
        return folder.resolve(principal.replace('/', '-') + ".keytab");
    }

    void create(String principal) throws Exception {
        run(HOME + "/usr/sbin/kadmin.local addprinc -randkey " + principal);
        changeKey(principal, keytab(principal));
    }

    /** Gives the principal a new key, and adds it to the keytab. */
    void changeKey(String principal, Path keytab) throws Exception {
        run(HOME + "/usr/sbin/kadmin.local ktadd -k " + keytab + " " + principal);
    }

    /** Replaces the tickets in the user's cache with a new ticket-granting ticket. */
    void kinit(String user) throws Exception {
        run(environment(user) + HOME + "/usr/bin/kinit -kt " + keytab(user) + " " + user);
    }

    /** Starts a program that uses this KDC and the user's ticket cache. */
    ClientProcess start(String user, String command) throws IOException {
        return new ClientProcess(environment(user) + command, Files.createTempFile(folder, user, ".out"));
    }

    private String environment(String user) {
        return "env KRB5_CONFIG=%s KRB5_KDC_PROFILE=%s KRB5CCNAME=%s "
                .formatted(config(), config(), folder.resolve(user + ".cache"));
    }

    private String run(String command) throws Exception {
        Shell.Run run = Shell.run(Map.of(), environment("none") + command);
        assertThat(run.code()).as(run.output()).isZero();
        return run.output();
    }

    @Override
    public void close() {
        process.close();
        process.awaitExit();
    }
}
