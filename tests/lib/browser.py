"""Headless Chromium on the web console. Controls are found as a user finds them: by their labels."""

import subprocess

import client_packages
import moldau_broker
import processes
from apache_kafka import Unavailable

PACKAGES = ("chromium", "chromium-driver", "fonts-inter", "fonts-dejavu-core")
WAIT_S = 60

# The open dialog hides the page from the user.
_SCOPE = "const scope = document.querySelector('dialog[open]') ?? document.body;"
_FIND_CONTROL = (
    _SCOPE
    + """
    return [...scope.querySelectorAll('a, button')].find((each) =>
        each.checkVisibility() && !each.disabled && !each.ariaBusy &&
        (each.ariaLabel ?? each.innerText).trim() === arguments[0]);"""
)
_FIND_FIELD = (
    _SCOPE
    + """
    return [...scope.querySelectorAll('input, select, textarea')].find((each) =>
        each.checkVisibility() && !each.disabled &&
        (each.ariaLabel ?? each.closest('label')?.querySelector('span')?.innerText ?? each.closest('label')?.innerText)
            ?.trim() === arguments[0]);"""
)
_FIND_FAULTS = """
    const unnamed = [...document.querySelectorAll('a, button, input, select, textarea')].filter((each) =>
        each.checkVisibility() && !(each.ariaLabel || each.labels?.length || each.innerText?.trim()));
    const foreign = performance.getEntriesByType('resource').filter(({ name }) => !name.startsWith(`${origin}/`));
    return [
        ...unnamed.map((each) => `no label: ${each.outerHTML}`),
        ...foreign.map(({ name }) => `loaded from another host: ${name}`),
        ...[...document.querySelectorAll('marquee')].map((each) => `markup was parsed: ${each.outerHTML}`),
        ...document.documentElement.scrollWidth > innerWidth ? ['the page is wider than the window'] : [],
        ...document.body.innerText.match(/.*(undefined|NaN|\\[object ).*/g) ?? [],
    ];"""


def install():
    """Installs the browser and Selenium."""
    client_packages.module("selenium")
    if subprocess.run([moldau_broker.ROOT / "dev", "setup", *PACKAGES]).returncode != 0:
        raise Unavailable(f"the packages {', '.join(PACKAGES)} cannot be installed")


class Browser:
    def __init__(self, url, screenshots=None):
        from selenium import webdriver
        from selenium.webdriver.chrome.service import Service

        options = webdriver.ChromeOptions()
        options.accept_insecure_certs = True
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        flags = ("headless=new", "no-sandbox", "disable-gpu", "disable-dev-shm-usage", "disable-background-networking")
        for flag in (*flags, "no-proxy-server", "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"):
            options.add_argument(f"--{flag}")
        service = Service("/usr/bin/chromedriver", port=processes.free_ports(1)[0])
        self.driver = webdriver.Chrome(service=service, options=options)
        self.url, self._screenshots = url, screenshots
        self.resize(1360, 860)

    def close(self):
        self.driver.quit()

    def resize(self, width, height):
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", size)

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def open(self, view=""):
        """Loads the page afresh, as from a bookmark."""
        self.driver.get("about:blank")
        self.driver.get(f"{self.url}/#/{view}")

    def text(self):
        return self.run("return document.body.innerText")

    def wait(self, reached, what):
        return processes.wait_until(reached, lambda: f"{what} in:\n{self.text()[:3000]}", WAIT_S)

    def see(self, *texts):
        for text in texts:
            self.wait(lambda text=text: text in self.text(), repr(text))

    def see_no(self, text):
        self.wait(lambda: text not in self.text(), f"the end of {text!r}")

    def rows(self, selector="main tbody tr"):
        """Returns the texts of the cells."""
        script = """return [...document.querySelectorAll(arguments[0])].map((row) =>
            [...row.cells].map((cell) => cell.innerText.trim()))"""
        return self.run(script, selector)

    def see_row(self, *cells):
        """Waits for a row that has these cells among others, and returns it."""

        def find():
            return next((row for row in self.rows("tbody tr") if all(cell in row for cell in cells)), None)

        return self.wait(find, f"a row with {cells}")

    def has_control(self, label):
        return self.run(_FIND_CONTROL, label) is not None

    def click(self, label):
        from selenium.common.exceptions import StaleElementReferenceException

        def try_click():
            try:
                control = self.run(_FIND_CONTROL, label)
                return control and not control.click()
            except StaleElementReferenceException:
                return False  # a refresh has replaced its row

        self.wait(try_click, f"the control {label!r}")

    def field(self, label):
        return self.wait(lambda: self.run(_FIND_FIELD, label), f"the field {label!r}")

    def fill(self, values):
        """Types into fields or chooses options, by their labels. True clicks a checkbox."""
        from selenium.webdriver import Keys
        from selenium.webdriver.support.select import Select

        for label, value in values.items():
            field = self.field(label)
            if value is True:
                field.click()
            elif field.tag_name == "select":
                Select(field).select_by_visible_text(value)
            else:
                field.send_keys(Keys.CONTROL, "a", Keys.NULL, Keys.BACKSPACE, str(value))

    def submit(self, label, values=None):
        """Fills the open dialog, confirms it and waits until it has closed."""
        self.fill(values or {})
        self.click(label)
        self.wait(lambda: not self.run("return document.querySelector('dialog')"), "the end of the dialog")

    def press(self, *keys):
        """Keys are characters, or names such as TAB."""
        from selenium.webdriver import ActionChains, Keys

        ActionChains(self.driver).send_keys(*(getattr(Keys, key, key) for key in keys)).perform()

    def focused(self):
        return self.run("const it = document.activeElement; return (it.ariaLabel ?? it.innerText).trim()")

    def charts(self):
        """Returns the values of each line, by its name."""
        return self.run("""return Object.fromEntries(Object.values(Chart.instances).flatMap((chart) =>
            chart.data.datasets.map(({ label, data }) => [label, data.map(({ y }) => y)])))""")

    def faults(self):
        """Returns errors of scripts, violations of the security policy, and faults of the present page."""
        logged = [entry["message"] for entry in self.driver.get_log("browser") if entry["source"] != "network"]
        return logged + self.run(_FIND_FAULTS)

    def inspect(self, name):
        """Fails if the page has faults. Saves a light and a dark screenshot."""
        if faults := self.faults():
            raise AssertionError(f"{name}: {faults}")
        for theme in ("dark", "light") if self._screenshots else ():
            features = [{"name": "prefers-color-scheme", "value": theme}]
            self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})
            self.driver.execute_async_script("requestAnimationFrame(() => requestAnimationFrame(arguments[0]))")
            self.driver.save_screenshot(str(self._screenshots / f"{name}-{theme}.png"))
