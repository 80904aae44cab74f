// Applies the stored theme before the first paint. Without one, the page follows the system.
document.documentElement.dataset.theme = localStorage.getItem('moldau-theme') ?? 'system';
