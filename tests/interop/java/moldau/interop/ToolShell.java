package moldau.interop;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs many command lines of Kafka's tools in one JVM. Each line of the input is a main class and its arguments, with
 * tabs between them. The response is the line "ended STATUS OUTPUT", with the standard output in Base64.
 */
public final class ToolShell {
    /** The first status of the running tool. A tool may catch the error that replaces its exit, and exit again. */
    private static Integer status;

    public static void main(String[] arguments) throws Exception {
        Exit.setExitProcedure((code, message) -> {
            if (status == null) status = code;
            throw new Error("exit");
        });
        PrintStream responses = System.out;
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            ByteArrayOutputStream output = new ByteArrayOutputStream();
            System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
            int ended = run(line.split("\t", -1));
            responses.println("ended " + ended + " " + Base64.getEncoder().encodeToString(output.toByteArray()));
        }
    }

    private static int run(String[] words) throws ReflectiveOperationException {
        status = null;
        Object arguments = Arrays.copyOfRange(words, 1, words.length);
        try {
            Class.forName(words[0]).getMethod("main", String[].class).invoke(null, arguments);
        } catch (InvocationTargetException uncaught) {
            return status == null ? 1 : status;
        }
        return status == null ? 0 : status;
    }
}
