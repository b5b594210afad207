// The caller in Java; see tests/callers.sh.
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.Scanner;

public class Caller {
    static String request(String url) {
        try (InputStream body = URI.create(url).toURL().openStream()) {
            return new String(body.readAllBytes());
        } catch (IOException e) {
            return "failed";
        }
    }

    public static void main(String[] args) {
        for (Scanner counts = new Scanner(System.in); counts.hasNextInt(); System.out.println()) {
            for (int n = counts.nextInt(); n > 0; n--) {
                System.out.print(request(args[0]) + " ");
            }
        }
    }
}
