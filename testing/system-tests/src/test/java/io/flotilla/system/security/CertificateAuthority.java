package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Shell;
import java.nio.file.Path;
import java.util.Map;

/** A CA that scripts/make-certificate.sh manages, and the files that it has issued. */
public record CertificateAuthority(Path folder) {
    public Path ca() {
        return pem("ca");
    }

    /** A key and its certificate. */
    Path pem(String name) {
        return folder.resolve(name + ".pem");
    }

    Path issueClient(String name, int days) throws Exception {
        issue("--client " + name + " --days " + days);
        return pem(name);
    }

    public Path issueNode(int id, String host, int days) throws Exception {
        issue("--node " + id + " --host " + host + " --days " + days);
        return pem("node-" + id);
    }

    private void issue(String arguments) throws Exception {
        run(Shell.SCRIPTS + "/make-certificate.sh --secrets " + folder + " " + arguments);
    }

    public Path pkcs12(String name, String password) throws Exception {
        Path store = folder.resolve(name + ".p12");
        run("openssl pkcs12 -export -in " + pem(name) + " -out " + store + " -passout pass:" + password);
        return store;
    }

    private static void run(String command) throws Exception {
        Shell.Run run = Shell.run(Map.of(), command);
        assertThat(run.code()).as(run.output()).isZero();
    }
}
